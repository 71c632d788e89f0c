/** Runs a real Verdaccio with one uplink, which its rules call `public`. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { installed } from '../../clients/client.js'
import { until } from '../../support/fleet.js'
import { freePort } from '../../support/ports.js'

const VERDACCIO = installed('verdaccio', '../verdaccio/node_modules/verdaccio/bin/verdaccio')

export const skip = !VERDACCIO.command && 'verdaccio is not installed; .ci/registries installs it'

export interface RunningVerdaccio {
  url: string
  stop: () => Promise<void>
}

/** `rules`: the YAML that follows `packages:`. Verdaccio hashes the password of every request, so its hashes get the lowest cost. */
export async function startVerdaccio(folder: string, uplink: string, rules: string): Promise<RunningVerdaccio> {
  const file = join(folder, 'conf', 'config.yaml')
  await mkdir(join(folder, 'conf'), { recursive: true })
  await writeFile(
    file,
    `storage: ${folder}/storage/data
auth: { htpasswd: { file: ${folder}/storage/htpasswd, rounds: 4 } }
uplinks: { public: { url: '${uplink}' } }
packages:${rules}
middlewares: { audit: { enabled: false } }
web: { gravatar: false }
log: { type: stdout, level: fatal }
`,
  )
  const url = `http://127.0.0.1:${await freePort()}/`
  const child = spawn(process.execPath, [VERDACCIO.command?.[0] ?? '', '--config', file, '--listen', url], {
    stdio: 'ignore',
    env: {},
  })
  const ended = once(child, 'close')
  await until(() =>
    fetch(`${url}-/ping`).then(
      ({ ok }) => ok,
      () => false,
    ),
  )
  return { url, stop: async () => void (child.kill('SIGKILL') && (await ended)) }
}
