/** Publishes a package with the request of its format's client, into the repository `FORMAT-local`. */
import { createHash } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { basename } from 'node:path'
import { tarballPath } from '../../formats/npm/name.js'
import { filePath } from '../../formats/pypi/name.js'
import { runs } from '../projects/project.js'
import type { Rest } from '../rig/rest.js'
import type { PackageSeries } from './series.js'

/** Returns the path from which clients download the file. */
type SeriesPublisher = (rest: Rest, name: string, version: string, file: string) => Promise<string>

export const PUBLISHERS: Record<PackageSeries['format'], SeriesPublisher> = {
  async npm(rest, name, version, file) {
    const bytes = await readFile(file)
    const about: object = JSON.parse(await runs('tar', ['-xOf', file, 'package/package.json'], { cwd: '.' }))
    const dist = { integrity: `sha512-${createHash('sha512').update(bytes).digest('base64')}` }
    const document = {
      name,
      'dist-tags': { latest: version },
      versions: { [version]: { ...about, dist } },
      _attachments: { [`${name}-${version}.tgz`]: { data: bytes.toString('base64'), length: bytes.length } },
    }
    const body = Buffer.from(JSON.stringify(document))
    await rest.send('PUT', `/repository/npm-local/${name.replace('/', '%2f')}`, body, 'application/json')
    return `/repository/npm-local/${tarballPath(name, version)}`
  },

  async pypi(rest, name, version, file) {
    const bytes = await readFile(file)
    const form = new FormData()
    for (const [field, value] of Object.entries({ ':action': 'file_upload', name, version })) form.set(field, value)
    form.set('sha256_digest', createHash('sha256').update(bytes).digest('hex'))
    form.set('content', new Blob([bytes]), basename(file))
    const encoded = new Response(form)
    const body = Buffer.from(await encoded.arrayBuffer())
    await rest.send('POST', '/repository/pypi-local/legacy/', body, encoded.headers.get('content-type') ?? '')
    return `/repository/pypi-local/${filePath(name, version, basename(file))}`
  },

  async maven(rest, name, version, file) {
    const path = `/repository/maven-local/${name.replaceAll(/[.:]/g, '/')}/${version}/${basename(file)}`
    await rest.put(path, await readFile(file))
    return path
  },
}
