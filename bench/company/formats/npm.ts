/** A version as `npm publish` leaves it: a tarball, and a package.json of typical length. */
import { writeEntry } from '../../../formats/npm/entry.js'
import { tarballPath } from '../../../formats/npm/name.js'
import { notesOf, writeNotes } from '../../../formats/npm/notes.js'
import { PUBLISHED_TAGS } from '../../../formats/npm/republish.js'
import type { Step } from '../../../protocol/contract/records/changes.js'
import { tgz } from '../../load/tar.js'
import { emailOf } from '../people.js'
import { type PlannedVersion, versionName } from '../plan.js'
import { DESCRIPTION, filler, readmeOf, sourceUrlOf, type VersionMaker } from './maker.js'

export const npmMaker: VersionMaker = {
  documentPath: ({ repository, name }) => `/repository/${repository.key}/${name}`,
  filePath: ({ repository, name }, version) => `/repository/${repository.key}/${tarballPath(name, version)}`,

  async publish(planned, store) {
    const { package: about, version, publishedAt } = planned
    const { name, repository } = about
    const readme = { filename: 'README.md', text: readmeOf(about) }
    const files = [
      { path: 'package/package.json', content: Buffer.from(JSON.stringify(packageJson(planned), undefined, 2)) },
      { path: 'package/index.js', content: Buffer.from(`module.exports = '${filler(planned, 400)}'\n`) },
      { path: `package/${readme.filename}`, content: Buffer.from(readme.text) },
    ]
    const stored = await store(tgz(files), ['sha1', 'sha512'])
    const path = tarballPath(name, version)
    const publisher = { name: repository.publisher, email: emailOf(repository.publisher) }
    const entry = { ...sentEntry(planned), _hasShrinkwrap: false, _npmUser: publisher, [PUBLISHED_TAGS]: ['latest'] }
    const meta = writeEntry(entry, {
      tarball: path,
      shasum: stored.hashes.sha1 ?? '',
      integrity: `sha512-${Buffer.from(stored.hashes.sha512 ?? '', 'hex').toString('base64')}`,
      fileCount: files.length,
      unpackedSize: files.reduce((sum, { content }) => sum + content.length, 0),
    })
    const manifest = { package: name, version, files: [{ path, ...stored }], meta, publishedAt }
    const published: Step = { kind: 'publish', manifest, tags: ['latest'] }
    if (version !== versionName(0)) return [published]
    const notes = writeNotes({ maintainers: [publisher], users: [], ...notesOf(entry, readme) })
    return [published, { kind: 'amend', package: name, version: null, meta: notes }]
  },
}

/** The entry that npm sends with a tarball, without `dist`. */
export function sentEntry(planned: PlannedVersion) {
  const _id = `${planned.package.name}@${planned.version}`
  return { ...packageJson(planned), _id, _nodeVersion: '20.20.0', _npmVersion: '10.8.2' }
}

function packageJson({ package: about, version }: PlannedVersion) {
  const home = sourceUrlOf(about)
  const dependencies = Object.fromEntries(about.dependencies.map((name) => [name, '^1.0.0']))
  return {
    name: about.name,
    version,
    description: DESCRIPTION,
    keywords: ['configuration', 'schema', 'validation'],
    homepage: `${home}#readme`,
    repository: { type: 'git', url: `git+${home}.git` },
    license: 'MIT',
    main: 'index.js',
    engines: { node: '>=18' },
    scripts: { build: 'tsc -p .', test: 'node --test' },
    ...(about.dependencies.length > 0 && { dependencies }),
    devDependencies: { typescript: '^5.6.0', eslint: '^9.10.0', '@types/node': '^20.16.0' },
  }
}
