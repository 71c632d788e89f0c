/** The SDK of .NET and PowerShell, which `.ci/clients dotnet` installs. They take minutes, so their tests are optional. */
import { existsSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { packageRoot } from '../../deploy/root.js'
import type { Client } from './client.js'

const INSTALLED = join(packageRoot(), '.build', 'clients', 'dotnet')
const SDK = join(INSTALLED, 'lib', 'dotnet')

export const DOTNET = optional('dotnet', join(SDK, 'dotnet'))
export const PWSH = optional('pwsh', join(INSTALLED, 'powershell', 'pwsh'))

/** These switch off telemetry, update checks and checks of certificates at other hosts. */
export const DOTNET_VARIABLES = {
  PATH: [SDK, process.env.PATH].join(delimiter),
  DOTNET_ROOT: SDK,
  DOTNET_CLI_TELEMETRY_OPTOUT: '1',
  DOTNET_CLI_WORKLOAD_UPDATE_NOTIFY_DISABLE: '1',
  DOTNET_NOLOGO: '1',
  DOTNET_SYSTEM_GLOBALIZATION_INVARIANT: '1',
  NUGET_CERT_REVOCATION_MODE: 'offline',
  POWERSHELL_TELEMETRY_OPTOUT: '1',
  POWERSHELL_UPDATECHECK: 'Off',
}

function optional(name: string, path: string): Client {
  return { name, command: existsSync(path) ? [path] : undefined, isOptional: true }
}
