/** apt on the machine of a comparison. Its root is the folder `root` of the project. */
import { join } from 'node:path'
import { program, type Ran } from '../../clients/client.js'
import { aptRoot } from '../../support/apt-root.js'
import type { ComparedMachine, ComparedRunOptions } from '../comparing/comparison.js'

export const [APT_GET, APT_CACHE] = [program('apt-get'), program('apt-cache')]
/** The dpkg of a container leaves out documentation, where the packages of tests have their files. */
const SETTINGS = [
  'Acquire::Languages "en";',
  'Acquire::Retries "0";',
  'DPkg::Options:: "--path-include=/usr/share/doc/*";',
  '',
]
const KEY = 'root/etc/apt/trusted.gpg.d/source.asc'

/** `sources`: lines of sources.list, in which `URL` stands for the machine's address without its last slash. */
export async function configureApt(machine: ComparedMachine, sources: string[], preferences = ''): Promise<void> {
  await aptRoot(join(machine.project, 'root'), {
    'etc/apt/sources.list': sources.map((line) => `${line.replace('URL', machine.url.slice(0, -1))}\n`).join(''),
    'etc/apt/preferences': preferences,
    'etc/apt/apt.conf.d/compared': SETTINGS.join('\n'),
  })
}

/** A virtual repository has its own key at this path, and a remote one has the upstream's. */
export async function trustKey(machine: ComparedMachine, path = 'key.asc'): Promise<void> {
  const reply = await fetch(machine.url + path)
  if (reply.ok) await machine.write({ [KEY]: await reply.text() })
}

export function apt(machine: ComparedMachine, line: string, options: ComparedRunOptions = {}): Promise<Ran> {
  const [name, ...args] = line.split(' ')
  const variables = { APT_CONFIG: join(machine.project, 'root', 'apt.conf'), ...options.variables }
  return machine.run(name === 'apt-cache' ? APT_CACHE : APT_GET, args, { ...options, variables })
}
