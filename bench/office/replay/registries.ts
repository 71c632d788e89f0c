/** Asks this machine's clients which registries they are configured with. The answers are kept with the inputs. */
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { built } from '../../../test/clients/client.js'
import { configuredIndex } from '../../projects/cargo.js'
import { indexUrl } from '../../projects/pip.js'
import { runs } from '../../projects/project.js'
import { emptied, filledOnce } from '../../rig/inputs.js'
import { get } from '../../rig/rest.js'

export interface RealRegistry {
  /** The address that a client takes. */
  url: string
  /** An address at the host to which the registry's documents refer for files. */
  files?: string
}

export type RecordedFormat = keyof typeof FINDERS

const FINDERS = {
  npm: async (cwd) => ({ url: await runs('npm', ['config', 'get', 'registry'], { cwd }) }),
  pypi: async (cwd) => {
    const url = (await indexUrl(cwd)).replace(/\/*$/, '/')
    const page = new URL('pip/', url).href
    const [, link = ''] = /href="([^"]+)"/.exec(String((await get(page, { accept: 'text/html' })).body)) ?? []
    return { url, files: new URL(link, page).origin }
  },
  cargo: async (cwd) => {
    const url = await configuredIndex(cwd)
    const { dl } = JSON.parse(String((await get(`${url}config.json`)).body)) as { dl: string }
    return { url, files: dl }
  },
  maven: async (cwd) => {
    const question = 'help:evaluate -Dexpression=project.remoteArtifactRepositories[0].url -DforceStdout -B -q'
    return { url: firstUrl(await runs('mvn', question.split(' '), { cwd })) }
  },
  go: async (cwd) => ({ url: firstUrl(await runs('go', ['env', 'GOPROXY'], { cwd })) }),
  debian: async (cwd) => ({
    url: firstUrl(await runs('apt-get', ['indextargets', '--format', '$(REPO_URI)', 'Label: Debian'], { cwd })),
  }),
  conda: async (cwd) => {
    const [micromamba = 'micromamba'] = built('micromamba').command ?? []
    const { channels } = JSON.parse(await runs(micromamba, ['info', '--json'], { cwd })) as { channels: string[] }
    return { url: new URL('.', firstUrl(channels.join(' '))).href }
  },
} satisfies Record<string, (cwd: string) => Promise<RealRegistry>>

export async function realRegistry(inputs: string, format: RecordedFormat): Promise<RealRegistry> {
  const folder = await filledOnce(join(inputs, 'registries', format), async (empty) => {
    const found: RealRegistry = await FINDERS[format](await emptied(join(empty, 'work')))
    await writeFile(join(empty, 'registry.json'), JSON.stringify({ ...found, url: found.url.trim() }))
  })
  return JSON.parse(await readFile(join(folder, 'registry.json'), 'utf8')) as RealRegistry
}

function firstUrl(text: string): string {
  const [url] = /https?:\/\/[\w.:/-]+/.exec(text) ?? []
  if (url === undefined) throw new Error('the client is configured with no registry')
  return url
}
