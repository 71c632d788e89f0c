/** A tree of files behind a web server, which is what most Maven and Ivy upstreams are. Its pages of folders are those of nginx. */
import { createHash } from 'node:crypto'
import { type Answer, type ScriptedUpstream, scriptedUpstream, status, tagged } from './upstream.js'

export interface MavenSite extends ScriptedUpstream {
  /** Stores a file with its SHA-1 beside it. */
  put(path: string, content: string | Uint8Array, modified?: Date): void
  remove(prefix: string): void
}

const LONG_AGO = new Date('2020-01-02T03:04:05Z')

export async function mavenSite(): Promise<MavenSite> {
  const files = new Map<string, Answer>()
  const pageOf = (folder: string): Answer | undefined => {
    const below = [...files.keys()].filter((path) => path.startsWith(folder))
    const names = new Set(below.map((path) => path.slice(folder.length).replace(/\/.*/, '/')))
    const links = ['../', ...[...names].sort()].map((name) => `<a href="${encodeURI(name)}">${name}</a>`)
    const page = `<html><head><title>Index of /${folder}</title></head><body><pre>${links.join('\r\n')}</pre></body></html>`
    return names.size === 0 ? undefined : tagged(Buffer.from(page), { 'content-type': 'text/html' })
  }
  const site = await scriptedUpstream((request, ...rest) => {
    const path = decodeURIComponent(request.url ?? '').slice(1)
    const answer = (path.endsWith('/') ? pageOf(path) : files.get(path)) ?? status(404)
    answer(request, ...rest)
  })
  return {
    ...site,
    put(path, content, modified = LONG_AGO) {
      const headers = { 'last-modified': modified.toUTCString() }
      files.set(path, tagged(Buffer.from(content), headers))
      files.set(`${path}.sha1`, tagged(Buffer.from(createHash('sha1').update(content).digest('hex')), headers))
    },
    remove(prefix) {
      for (const path of files.keys()) if (path.startsWith(prefix)) files.delete(path)
    },
  }
}

/** `module` and `needs`: as in `org:name:revision`. */
export function ivyDescriptor(module: string, { licence = '', needs = [] as string[] } = {}): string {
  const [organisation, name, revision] = module.split(':')
  const dependencies = needs
    .map((one) => one.split(':'))
    .map(([org, id, rev]) => `<dependency org="${org}" name="${id}" rev="${rev}"/>`)
  return `<?xml version="1.0" encoding="UTF-8"?>
<ivy-module version="2.0">
<info organisation="${organisation}" module="${name}" revision="${revision}" status="release" publication="20200102030405">
${licence && `<license name="${licence}"/>`}<description>About ${name}</description></info>
<configurations><conf name="default"/></configurations>
<publications><artifact name="${name}" type="jar" ext="jar"/></publications>
<dependencies>${dependencies.join('')}</dependencies>
</ivy-module>
`
}
