/** The real tools that download from sites, and the variables with which they reach nothing but the stand-in or its mirror. */
import { readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { environmentOf } from '../../../../deploy/client-variables.js'
import { packageRoot } from '../../../../deploy/root.js'
import { generic } from '../../../../formats/generic.js'
import { built, type Client, ofPython, program } from '../../../clients/client.js'
import type { ComparedMachine } from '../../comparing/comparison.js'
import type { SiteStandIn } from './stand-in.js'

export const MISE = built('mise')
export const DENO = built('deno')
export const UV = ofPython('uv')
export const NODE_GYP: Client = {
  name: 'node-gyp',
  command: [
    process.execPath,
    join(dirname(process.execPath), '../lib/node_modules/npm/node_modules/node-gyp/bin/node-gyp.js'),
  ],
}

/** No registry that CI uses has these. */
export const RUSTUP: Client = { ...program('rustup'), isOptional: true }
export const BAZEL: Client = { ...program('bazel'), isOptional: true }
export const NVM: Client = {
  name: 'nvm.sh',
  command: program('nvm.sh').command && program('bash').command,
  isOptional: true,
}

/** A file of a package that install-clients.sh installs from npm. */
export function fromNpm(name: string, file: string): Client {
  const path = join(packageRoot(), '.build', 'clients', 'site-scripts', 'node_modules', name, file)
  try {
    readFileSync(path)
    return { name, command: [process.execPath, path] }
  } catch {
    return { name, command: undefined }
  }
}

/** The server that rustup uses by default, which it replaces with a mirror in the addresses of a channel. */
export function rustupServer(): string {
  const program = readFileSync(RUSTUP.command?.[0] ?? '', 'latin1')
  return /https:\/\/static\.[a-z-]{1,20}\.org/.exec(program)?.[0] ?? ''
}

/** The folder of releases in uv's own list of Pythons, which it replaces with a mirror. */
export function uvServer(): string {
  const program = readFileSync(UV.command?.[0] ?? '', 'latin1')
  return (
    /https:\/\/[a-z.]{1,20}\/[a-z-]{1,20}\/python-build-standalone\/releases\/download/.exec(
      program.replaceAll('//releases.', ''),
    )?.[0] ?? ''
  )
}

/** The stand-in is the proxy for all other hosts, and refuses them. */
export function confinedTo({ url }: Pick<SiteStandIn, 'url'>): Record<string, string> {
  return {
    ...Object.fromEntries(['http_proxy', 'https_proxy', 'HTTP_PROXY', 'HTTPS_PROXY'].map((name) => [name, url])),
    no_proxy: '127.0.0.1',
    NO_PROXY: '127.0.0.1',
    MISE_USE_VERSIONS_HOST: '0',
    MISE_DISABLE_UPDATE_WARNING: '1',
    MISE_GPG_VERIFY: '0',
    MISE_YES: '1',
    DENO_NO_UPDATE_CHECK: '1',
    CYPRESS_CRASH_REPORTS: '0',
    NODE_NO_WARNINGS: '1',
  }
}

/** The variables and files of `cairn run` for a preset. A machine without Cairn gets none where paths begin with a host. */
export async function setUp(
  machine: ComparedMachine,
  preset: string,
  site: SiteStandIn,
): Promise<Record<string, string>> {
  const isByHost = preset === 'forge' || preset === 'bazel'
  const mirroredSite = { preset, addresses: isByHost ? [site.url] : [] }
  const target = {
    base: machine.url.replace(/\/$/, ''),
    key: 'site',
    token: undefined,
    isPublic: true,
    folder: machine.home,
    mirroredSite,
  }
  const { variables, files = {} } = (isByHost && machine.isDirect ? undefined : environmentOf(generic, target)) ?? {}
  await machine.write(Object.fromEntries(Object.entries(files).map(([name, text]) => [`../home/${name}`, text])))
  if (isByHost) machine.mask(site.url.replace(/\/$/, ''), '<registry>')
  return { ...confinedTo(site), ...variables }
}
