/** A laptop that has only Node and npm, the install line as the console shows it, and a primary's program of another version. */
import { execFileSync } from 'node:child_process'
import { mkdir, mkdtemp, readFile, symlink, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { built, packageRoot } from '../../deploy/root.js'
import { programVersion } from '../../deploy/version.js'
import { newHome, program, type Ran, run } from '../clients/client.js'
import { until } from './fleet.js'

export const BUILT_CLIENT = built(`program/cairn-client-${programVersion()}.tgz`)

export interface BareLaptop {
  home: string
  /** The folder of the installed package. */
  installed: string
  /** Pastes a line into sh. */
  sh(line: string, variables?: Record<string, string>): Promise<Ran>
}

/** npm's own registry is a closed port, so a line that asks it fails. */
export async function bareLaptop(below: string): Promise<BareLaptop> {
  const home = await newHome(below)
  const [tools, prefix] = [join(home, 'tools'), join(home, 'my programs')]
  await mkdir(tools)
  for (const name of ['node', 'npm']) await symlink(program(name).command?.[0] ?? name, join(tools, name))
  await writeFile(join(home, '.npmrc'), `prefix=${prefix}\nregistry=http://127.0.0.1:1/\n`)
  const PATH = `${tools}:${join(prefix, 'bin')}`
  return {
    home,
    installed: join(prefix, 'lib', 'node_modules', 'Cairn-Client'),
    sh: (line, variables) => run(program('sh'), ['-c', line], { cwd: home, home, variables: { PATH, ...variables } }),
  }
}

/** The line on the console's page at `site`. With `from`, its last word is replaced, as the manual says. */
export async function shownLine(site: string, from = site): Promise<string> {
  const page = await (await fetch(`${site}/admin/client`)).text()
  const escaped = /aria-label="Line that installs cairn">(.*?)<\/pre>/s.exec(page)?.[1]
  if (escaped === undefined) throw new Error(`The page has no line: ${page}`)
  const named: Record<string, string> = { quot: '"', amp: '&', lt: '<', gt: '>' }
  const line = escaped.replace(/&(#?)(\w+);/g, (_, isNumber, name) =>
    isNumber ? String.fromCharCode(name) : (named[name] ?? ''),
  )
  return line.replace(`"${site}"`, `"${from}"`)
}

/** Waits until a node has stored what the primary offers. Asking the node would make it fetch that. */
export async function untilKept(primaryUrl: string, nodeData: string): Promise<void> {
  const { sha256 } = (await (await fetch(`${primaryUrl}/api/v1/client`)).json()) as { sha256: string }
  await until(async () => (await readFile(join(nodeData, 'client.json'), 'utf8').catch(() => '')).includes(sha256))
}

/** The `root` of a primary whose small client has this version. */
export async function rootWithClient(below: string, version: string): Promise<string> {
  const root = await mkdtemp(join(below, 'root-'))
  await symlink(join(packageRoot(), 'migrations'), join(root, 'migrations'))
  await mkdir(join(root, 'dist', 'program'), { recursive: true })
  execFileSync('tar', ['-xzf', BUILT_CLIENT], { cwd: root })
  const manifest = join(root, 'package', 'package.json')
  await writeFile(manifest, JSON.stringify({ ...JSON.parse(await readFile(manifest, 'utf8')), version }))
  execFileSync('tar', ['-czf', `dist/program/cairn-client-${version}.tgz`, 'package'], { cwd: root })
  return root
}
