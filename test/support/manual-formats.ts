/**
 * What the manual says about all formats together: the tables of clients/formats.md, and the formats' pages in the contents. They follow
 * from each `Format` and from its own pages, so nobody edits a shared page for a new format.
 */

import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { hasEnvironment } from '../../deploy/client-variables.js'
import { packageRoot } from '../../deploy/root.js'
import { formats } from '../../formats/index.js'
import { canConnect } from '../../protocol/format/client-lines.js'
import type { Format } from '../../protocol/format/format.js'
import type { ImportSupport } from '../../protocol/format/imported-file.js'
import { tellsDates } from '../../protocol/registry/rules/undated.js'

const FOLDER = join(packageRoot(), 'admin/manual/clients')

interface DocumentedFormat extends Format {
  /** The text of clients/NAME.md. */
  page: string
  support: ImportSupport
}

/** A cell is a text, or else "yes" for any value but `undefined` and `false`. */
type Columns = Record<string, (format: DocumentedFormat) => unknown>

/** The keys are the marks in clients/formats.md. */
const TABLES: Record<string, Columns> = {
  clients: {
    name: ({ name }) => `\`${name}\``,
    'also understood': ({ alias, synonyms = [] }) => [alias ?? [], synonyms].flat().join(', '),
    clients: ({ page }) => referenceOf(page).get('clients'),
    '`cairn run`': hasEnvironment,
    '`cairn connect`': canConnect,
  },
  repositories: {
    remote: ({ upstream }) => upstream,
    'common index': ({ indexSets }) => indexSets,
    'signing key': hasSigningKey,
    'fetches replaced files': ({ upstream }) => upstream?.replacesFiles,
    'further checksums': ({ hashes }) => hashes.map((hash) => hash.toUpperCase().replace('SHA', 'SHA-')).join(', '),
  },
  protection: {
    advisories: ({ advisories }) => advisories?.ecosystems.join(', '),
    licences: ({ grammar }) => grammar?.licence,
    dates: (format) => format.upstream && tellsDates(format),
    signatures: ({ signatures }) => signatures,
    inventory: ({ installed }) => installed,
  },
  nodes: {
    'lock files': ({ lock }) => lock?.names.replaceAll('*', '\\*'),
    'declared dependencies': ({ nextRequests }) => nextRequests,
    platforms: ({ suits, images }) => suits ?? images,
  },
  imports: {
    'by its protocol': ({ inventory }) => inventory,
    'from Gitea': ({ support }) => support.products?.gitea,
    'rights to paths': ({ support }) => support.products?.grantPaths !== undefined,
    'newer format': ({ yieldsName }) => yieldsName,
  },
}

/** The rows of the table "Reference" to which shared pages send their readers, and the formats that must have each. */
const REFERENCE_ROWS: Record<string, (format: Format) => unknown> = {
  clients: () => true,
  'tested with': () => true,
  'upload without a client': ({ bareFiles }) => bareFiles,
  'check of an upstream reads': ({ upstream }) => upstream?.probe,
  'age counts from': ({ upstream }) => upstream,
  'licence comes from': ({ grammar }) => grammar?.licence,
  signature: ({ signatures }) => signatures,
  'public key': hasSigningKey,
  'inventory finds it by': ({ installed }) => installed,
  'a place for retention is': ({ places }) => places,
}

/** The generated parts of clients/formats.md, by their marks. */
export async function formatComparison(): Promise<Record<string, string>> {
  const all = await Promise.all(
    byTitle().map(async (format) => ({
      ...format,
      page: pageOf(format.name),
      support: (await format.imports?.()) ?? {},
    })),
  )
  const problems = all
    .filter(({ page }) => page.includes('\n## Known problems\n'))
    .map(({ name, page }) => `- [${titleOf(page)}](${name}.md#known-problems)\n`)
  const tables = Object.entries(TABLES).map(([mark, columns]) => [mark, tableOf(all, columns)])
  return { ...Object.fromEntries(tables), problems: problems.join('') }
}

/** Lines for the contents of the manual: the page of each format, and then its further pages, which are named NAME-SUBJECT.md. */
export function formatContents(): string {
  const pages = readdirSync(FOLDER).map((file) => file.replace(/\.md$/, ''))
  return byTitle()
    .flatMap(({ name }) => [name, ...pages.filter((page) => page.startsWith(`${name}-`)).sort()])
    .map((name) => `- [${titleOf(pageOf(name))}](clients/${name}.md)\n`)
    .join('')
}

/** The subjects that the table "Reference" of a format's page lacks. */
export function missingReferenceRows(format: Format): string[] {
  const rows = referenceOf(pageOf(format.name))
  return Object.entries(REFERENCE_ROWS).flatMap(([subject, isNeeded]) =>
    isNeeded(format) && !rows.has(subject) ? subject : [],
  )
}

function hasSigningKey({ keyType, indexSets }: Format): boolean {
  return (keyType ?? indexSets?.keyType) !== undefined
}

function tableOf(all: readonly DocumentedFormat[], columns: Columns): string {
  const line = (cells: readonly string[]) => `|${cells.map((cell) => (cell ? ` ${cell} |` : ' |')).join('')}\n`
  const titles = ['format', ...Object.keys(columns)]
  const rows = all.map((format) => {
    const values = Object.values(columns).map((cellOf) => cellOf(format))
    const cells = values.map((value) => (typeof value === 'string' ? value : value ? 'yes' : ''))
    return line([`[${titleOf(format.page)}](${format.name}.md)`, ...cells])
  })
  return `${line(titles)}|${'---|'.repeat(titles.length)}\n${rows.join('')}`
}

/** The keys are the subjects, without their links. */
function referenceOf(page: string): Map<string, string> {
  const [section = ''] = page.split('\n## Reference\n')[1]?.split('\n## ') ?? []
  const rows = [...section.matchAll(/^\| (.+?) \| (.+) \|$/gm)]
  return new Map(rows.map(([, subject = '', text = '']) => [subject.replace(/\[|\]\([^)]*\)/g, ''), text]))
}

function byTitle(): Format[] {
  const keyOf = ({ name }: Format) => titleOf(pageOf(name)).toLowerCase()
  return formats.toSorted((a, b) => (keyOf(a) < keyOf(b) ? -1 : 1))
}

function pageOf(name: string): string {
  return readFileSync(join(FOLDER, `${name}.md`), 'utf8')
}

function titleOf(page: string): string {
  return page.slice('# '.length, page.indexOf('\n'))
}
