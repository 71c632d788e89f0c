/** A version as `twine upload` leaves it: one wheel, and its core metadata beside it. */
import { writeEntry } from '../../../formats/pypi/entry.js'
import { factsOfMetadata } from '../../../formats/pypi/facts.js'
import { parseMetadata } from '../../../formats/pypi/metadata.js'
import { filePath, metadataPath } from '../../../formats/pypi/name.js'
import { encodeFacts } from '../../../formats/text/facts.js'
import { zip } from '../../../test/support/zip-writer.js'
import type { PlannedVersion } from '../plan.js'
import { DESCRIPTION, filler, readmeOf, sourceUrlOf, type VersionMaker } from './maker.js'

const PYTHON = '>=3.9'
const WHEEL = 'Wheel-Version: 1.0\nGenerator: bench\nRoot-Is-Purelib: true\nTag: py3-none-any\n'

export const pypiMaker: VersionMaker = {
  documentPath: ({ repository, name }) => `/repository/${repository.key}/simple/${name}/`,
  filePath: ({ repository, name }, version) =>
    `/repository/${repository.key}/${filePath(name, version, wheelName(name, version))}`,

  async publish(planned, store) {
    const { version, publishedAt } = planned
    const { name } = planned.package
    const metadata = Buffer.from(coreMetadata(planned))
    const info = `${moduleOf(name)}-${version}.dist-info`
    const files = [
      { name: `${moduleOf(name)}.py`, content: `DATA = '${filler(planned, 100)}'\n` },
      { name: `${info}/METADATA`, content: metadata },
      { name: `${info}/WHEEL`, content: WHEEL },
    ]
    const record = [...files.map((file) => file.name), `${info}/RECORD`].map((path) => `${path},,\n`).join('')
    const bytes = zip([...files, { name: `${info}/RECORD`, content: record }].map((one) => ({ ...one, stored: true })))
    const [wheel, beside] = await Promise.all([store(bytes, ['md5']), store(metadata, [])])
    const file = wheelName(name, version)
    const path = filePath(name, version, file)
    const meta = writeEntry({
      files: { [file]: { uploaded: publishedAt, requiresPython: PYTHON } },
      ...encodeFacts(factsOfMetadata(parseMetadata(metadata))),
    })
    const recorded = [
      { path, ...wheel },
      { path: metadataPath(path), ...beside },
    ]
    return [{ kind: 'publish', manifest: { package: name, version, files: recorded, meta, publishedAt } }]
  },
}

function moduleOf(name: string): string {
  return name.replaceAll('-', '_')
}

function wheelName(name: string, version: string): string {
  return `${moduleOf(name)}-${version}-py3-none-any.whl`
}

function coreMetadata({ package: about, version }: PlannedVersion): string {
  const fields = [
    'Metadata-Version: 2.1',
    `Name: ${about.name}`,
    `Version: ${version}`,
    `Summary: ${DESCRIPTION}`,
    `Home-page: ${sourceUrlOf(about)}`,
    'License: MIT',
    `Requires-Python: ${PYTHON}`,
    ...about.dependencies.map((name) => `Requires-Dist: ${name}>=1.0`),
    'Provides-Extra: test',
    'Requires-Dist: pytest>=8; extra == "test"',
  ]
  return `${fields.join('\n')}\n\n${readmeOf(about)}`
}
