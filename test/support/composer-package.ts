/** Archives of Composer packages, and a stand-in for a public repository whose archives are at a forge. */
import { bytes, type ScriptedUpstream, scriptedUpstream, status, tagged } from './upstream.js'
import { zip } from './zip-writer.js'

export interface ComposerUpstream {
  index: ScriptedUpstream
  forge: ScriptedUpstream
  /** Serves JSON at the index, with an ETag. */
  serve(path: string, document: object): void
  /** Puts an archive at the forge, and returns the entry for the index. The commit is one digit, repeated. */
  entry(name: string, version: string, digit: string): Record<string, unknown>
  close(): Promise<void>
}

export function composerZip(manifest: object, content = 'code', folder = ''): Buffer {
  return zip([
    { name: `${folder}composer.json`, content: JSON.stringify(manifest) },
    { name: `${folder}code.txt`, content },
  ])
}

/** `authorization`: what the forge demands. Like GitHub, it answers 404 otherwise. */
export async function composerUpstream(authorization?: string): Promise<ComposerUpstream> {
  const [index, forge] = [await scriptedUpstream(), await scriptedUpstream()]
  const serve = (path: string, document: object) => index.answer(path, tagged(Buffer.from(JSON.stringify(document))))
  serve('/packages.json', {
    packages: [],
    'metadata-url': '/p2/%package%.json',
    'notify-batch': `${index.url}downloads/`,
    search: `${index.url}search.json?q=%query%&type=%type%`,
    'security-advisories': { metadata: true, 'api-url': `${index.url}advisories/` },
    filter: { metadata: true, lists: { malware: { enabled: true } }, 'summary-url': '/malware.json' },
  })
  return {
    index,
    forge,
    serve,
    entry: (name, version, digit) => {
      const [reference, path] = [digit.repeat(40), `${name}/zipball/${digit}`]
      const archive = bytes(composerZip({ name }, `commit ${digit}`, 'top/'), {
        'last-modified': 'Wed, 01 Jan 2020 00:00:00 GMT',
      })
      forge.answer(`/${path}`, (request, ...rest) =>
        (request.headers.authorization === authorization ? archive : status(404))(request, ...rest),
      )
      const source = { type: 'git', url: `${forge.url}${name}.git`, reference }
      return {
        name,
        version,
        time: '2020-01-01T00:00:00+00:00',
        source,
        dist: { type: 'zip', url: forge.url + path, reference, shasum: '' },
      }
    },
    close: async () => void (await Promise.all([index.close(), forge.close()])),
  }
}
