/** The clients of .NET use version 3 of the protocol. PowerShell and Chocolatey use version 2. */
import { ANY_PACKAGE, shell } from '../../protocol/format/client-guide.js'
import {
  type ClientFile,
  type ClientRepository,
  only,
  type PackageClient,
} from '../../protocol/format/package-client.js'
import { command } from '../../protocol/runtime/shell-command.js'
import { configuration, serviceIndexOf } from './configuration.js'

const FILE = 'your-package.1.0.0.nupkg'
/** MSBuild takes properties from the environment, and this one names the only configuration that a restore reads. */
const CONFIG: ClientFile = {
  name: 'nuget.config, beside the solution',
  temporary: { name: 'nuget.config', variable: 'RestoreConfigFile' },
}

export function packageClients(repository: ClientRepository): PackageClient[] {
  const { base, key, token, isHttp, isPublic, sendsToken, package: asked = ANY_PACKAGE } = repository
  const { name, version } = asked
  const source = serviceIndexOf(base)
  const credentials = sendsToken ? ` --username token --password ${token} --store-password-in-clear-text` : ''
  const insecure = isHttp ? ' --allow-insecure-connections' : ''
  const exact = (option: string) => version && ` ${option}${command` ${version}`}`
  const chocolatey = `--source ${base}/v2${sendsToken ? ` --user token --password ${token}` : ''}`
  const dotnet = command`dotnet add package ${name}` + exact('--version')
  const nuget = command`nuget install ${name}` + exact('-Version')
  const onlySource = configuration({ base, key, token: sendsToken ? token : undefined, isOnly: true })
  return [
    {
      name: 'dotnet',
      settings: [
        {
          file: CONFIG,
          value: onlySource.join('\n'),
          command: `dotnet nuget add source ${source} --name ${key}${credentials}${insecure}`,
        },
      ],
      publish: shell(`dotnet nuget push ${FILE} --source ${key} --api-key ${token}`),
      install: shell(dotnet),
      // The option knows neither credentials nor permission for a registry without https.
      ...(isPublic && !isHttp && { installOnce: shell(`${dotnet} --source ${source}`) }),
    },
    {
      name: 'nuget.exe, Visual Studio',
      settings: only('guide', { file: CONFIG, value: configuration({ base, key, token }).join('\n') }),
      publish: shell(`nuget push ${FILE} ${token} -Source ${key}`),
      install: shell(`${nuget} -Source ${key}`),
      ciToken: '%CAIRN_TOKEN%',
      ...(isPublic && { installOnce: shell(`${nuget} -Source ${source}`) }),
    },
    {
      name: 'PowerShell',
      settings: [
        { command: `Register-PSResourceRepository -Name ${key} -Uri ${base}/v2 -Trusted` },
        sendsToken && {
          command: `$login = [pscredential]::new('token', (ConvertTo-SecureString ${token} -AsPlainText -Force))`,
          isCredential: true,
        },
      ],
      publish: shell(`Publish-PSResource -Path YourModule -Repository ${key} -ApiKey ${token}`),
      install: shell(
        `Install-PSResource ${name}${exact('-Version')} -Repository ${key}${sendsToken ? ' -Credential $login' : ''}`,
      ),
      ciToken: '$env:CAIRN_TOKEN',
    },
    // It finds no package in a repository that wants credentials.
    ...(isPublic ? [powerShellGet(repository, name)] : []),
    {
      name: 'Chocolatey',
      publish: shell(`choco push ${FILE} --source ${base}/v2/package --api-key ${token}`),
      install: shell(`${command`choco install ${name}`}${exact('--version')} ${chocolatey}`),
    },
  ]
}

function powerShellGet({ base, key, token }: ClientRepository, name: string): PackageClient {
  return {
    name: 'PowerShellGet 2',
    settings: [
      { command: `Register-PSRepository -Name ${key} -SourceLocation ${base}/v2 -PublishLocation ${base}/v2/package` },
    ],
    publish: shell(`Publish-Module -Name YourModule -Repository ${key} -NuGetApiKey ${token}`),
    install: shell(`Install-Module ${name} -Repository ${key}`),
    ciToken: '$env:CAIRN_TOKEN',
  }
}
