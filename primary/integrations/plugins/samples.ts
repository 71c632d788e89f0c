/** The package, events and downloads that a plugin is tested with, unless a case says otherwise. */
import type { AdmissionCandidate } from '../../packages/admission/validator.js'

const PATH = 'sample/-/sample-1.0.0.tgz'
const NAMED = { repository: 'npm-local', format: 'npm', package: 'sample', version: '1.0.0' }
const FILE = { path: PATH, size: 312, sha256: 'ab'.repeat(32) }

export const SAMPLE_VERSION = {
  ...NAMED,
  tags: ['latest'],
  publisher: 'alice',
  isFromUpstream: false,
  isComplete: true,
  facts: {
    description: 'A sample',
    licence: 'MIT',
    dependencies: [{ name: 'leaf', range: '^2.0.0', kind: 'runtime' }],
  },
  provenance: [],
  files: [{ ...FILE, isNew: true }],
}

export const SAMPLE_CONTENTS = {
  'package/package.json':
    '{ "name": "sample", "version": "1.0.0", "license": "MIT", "dependencies": { "leaf": "^2.0.0" } }',
  'package/index.js': 'export const answer = 42\n',
}

export const SAMPLE_DOWNLOADS = { ...NAMED, path: PATH, count: 3 }

/** What events of a type have besides the name of the version. */
const DETAILS: Readonly<Record<string, object>> = {
  'version.published': { tags: ['latest'], files: [FILE] },
  'files.added': { files: [FILE] },
  'files.removed': { files: [{ path: PATH }] },
  'version.affected': {
    advisory: 'MAL-0000-1',
    severity: 'malware',
    blocked: true,
    advisories: [{ id: 'MAL-0000-1', severity: 'malware', summary: 'Malicious code in sample' }],
  },
  'version.held': { reason: 'It names no licence', tags: ['latest'], files: [FILE] },
  'version.released': { reason: 'It was reviewed', tags: ['latest'], files: [FILE] },
  'version.rejected': { reason: 'It names no licence', tags: ['latest'], files: [FILE] },
  'version.blocked': { name: 'sample', reason: 'It is malware' },
  'tag.moved': { tag: 'latest' },
}

export function sampleEvent(type: string): { data: object } & Record<string, unknown> {
  const isAboutRepository = type.startsWith('repository.') || type === 'version.blocked'
  const about = isAboutRepository ? { repository: NAMED.repository, format: NAMED.format } : NAMED
  const subject = isAboutRepository ? NAMED.repository : 'pkg:npm/sample@1.0.0'
  return {
    id: '1.42',
    type,
    time: '2026-01-01T12:00:00.000Z',
    subject,
    data: { ...about, by: 'alice', ...DETAILS[type] },
  }
}

/** Each file of the version is an archive with these entries. A file with the path of an entry is that text. */
export function sampleFiles(
  paths: readonly string[],
  contents: Readonly<Record<string, string>>,
): Pick<AdmissionCandidate, 'read' | 'entries' | 'readEntry'> {
  const all = new Map(Object.entries(contents).map(([path, text]) => [path, Buffer.from(text)]))
  const read = (path: string, entry: string, most: number) => {
    const bytes = paths.includes(path) ? all.get(entry) : undefined
    return bytes && { size: bytes.length, bytes: bytes.subarray(0, most) }
  }
  const entries = [...all].map(([path, { length }]) => ({ path, size: length, modified: 0, isFile: true }))
  return {
    read: async (path, most) => read(path, path, most),
    readEntry: async (path, entry, most) => read(path, entry, most),
    entries: async (path) => (paths.includes(path) ? { entries, isComplete: true } : undefined),
  }
}
