/** JFrog's command `jf`, and the clients of other registries that `.ci/registries` installs beside it. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { packageRoot } from '../../deploy/root.js'
import type { Client } from './client.js'

export function clientAt(name: string, file: string): Client {
  const path = join(packageRoot(), '.build', 'clients', file)
  return { name, command: existsSync(path) ? [path] : undefined }
}

export const JF = clientAt('jf', 'jfrog/bin/jf')

/** With these variables, `jf` asks no questions, looks for no update and reports nothing. */
export const QUIET_JF = {
  CI: 'true',
  JFROG_CLI_REPORT_USAGE: 'false',
  JFROG_CLI_AVOID_NEW_VERSION_WARNING: 'true',
  JFROG_CLI_HIDE_SURVEY: 'true',
}
