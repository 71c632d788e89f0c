/** Blocks: rules that refuse versions to everybody. A block is told as a sentence while somebody types it. */
import { packageShape, versionShape } from '../../../protocol/rest/shapes/packages.js'
import { blockedInWords, withShortDigests } from '../../../protocol/rest/shapes/rule-words.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { filledValue } from '../../form.js'
import type { Content, Html } from '../../html.js'
import { api, queryOf, type RestReader } from '../../rest.js'
import { address } from '../address.js'
import type { FormResult, FormSubmission, PageContext } from '../page.js'
import { formatIn, type RepositoryJson, repositoryOf } from './kinds.js'
import { ONLY_REPORT, rulesIn } from './rule-list.js'
import { inWords } from './sections.js'

type Block = NonNullable<RepositoryJson['blocked']>[number]

const MOST_DIGESTS = 20

/** The address of the form, with its fields filled in. */
export function blockAddress(
  key: string,
  block: { name: string; versions: string; reason?: string | undefined },
): string {
  return `${address.repository(key)}/rules?${queryOf({ new: 'yes', ...block })}`
}

/** The page of a package links here with its name and versions. */
export function blockForm(key: string, { forms, query }: PageContext): Html {
  const value = (name: string) => query.get(name) ?? ''
  return forms.form('create', { button: 'Block' }, (fields) => [
    fields.choose('name', 'Package', 'package', {
      of: key,
      value: value('name'),
      hint: 'Or a pattern, such as @acme/*',
    }),
    fields.text('versions', 'Versions', {
      value: value('versions'),
      hint: 'Such as 1.4.1, or >=1.0 <1.4.2. Empty: all',
    }),
    fields.text('reason', 'Reason', {
      required: true,
      value: value('reason'),
      hint: 'Shown to everybody who asks for the version',
    }),
    fields.more('By licence or checksum', [
      fields.text('licence', 'Licence', { hint: 'Such as AGPL-*' }),
      fields.text('digest', 'SHA-256', { hint: 'The checksum of any of its files' }),
    ]),
    fields.check('only_reports', ONLY_REPORT),
    forms.wasRefused('create') && fields.check('anyway', 'Block it even if there is no such package yet'),
  ])
}

export function blockEffect(form: URLSearchParams): Content {
  const { reason, ...what } = blockOf(form)
  if (Object.values(what).every((value) => value === undefined)) return ''
  if (form.has('only_reports')) return 'Nothing will be refused.'
  return `Nobody will get ${blockedInWords(what)}. Nothing is removed.${reason === '' ? '' : ` Clients are told: ${reason}`}`
}

export async function block({ rest, params, form }: FormSubmission): Promise<FormResult> {
  const known = await repositoryOf(rest, params)
  const { key } = known
  const [added, onlyReports] = [blockOf(form), form.has('only_reports')]
  if (added.name !== undefined && !added.name.includes('*') && !form.has('anyway'))
    await refuseUnknown(rest, key, added.name)
  const rule = { ...added, ...(await imageOf(rest, known, added)), repository: key, only_reports: onlyReports }
  await rest.send('POST', api`/rules/blocks`, rule)
  const notice = onlyReports ? 'Added a block that only reports.' : `Blocked ${blockedInWords(added)}.`
  return { redirect: `${address.repository(key)}/rules`, notice }
}

/** `of`: the id of the rule, or its content. */
export async function unblock({ rest, params, of }: FormSubmission): Promise<FormResult> {
  const { key } = await repositoryOf(rest, params)
  const redirect = `${address.repository(key)}/rules`
  const blocksOf = async () =>
    (await rulesIn(rest, key)).flatMap(({ id, block, only_reports }) =>
      block && !only_reports ? [{ ...block, id }] : [],
    )
  const before = await blocksOf()
  const gone = before.find((one) => one.id === of || textOf(one) === of)
  if (!gone?.id) return { redirect, notice: 'That block was gone already.' }
  await rest.send('DELETE', api`/rules/${gone.id}`)
  const left = await blocksOf()
  const isLeft = ({ name, versions, digest, licence }: Block) =>
    left.some(
      (one) => one.name === name && one.versions === versions && one.digest === digest && one.licence === licence,
    )
  // The rules for the platforms of an index are removed with it.
  const images = before.filter(
    ({ id, versions = '' }) => !left.some((one) => one.id === id) && /^sha\d+:\w+$/.test(versions),
  )
  const digests = (areLeft: boolean) =>
    images.filter((one) => isLeft(one) === areLeft).map(({ versions = '' }) => versions)
  const done = isLeft(gone) ? `Removed the block, but another one still refuses` : 'Unblocked'
  return { redirect, notice: `${done} ${blockedInWords(gone)}.${imagesAfterUnblock(digests(false), digests(true))}` }
}

/** The sentences that follow the notice of a lifted block. They are empty unless the block was about images. */
export function imagesAfterUnblock(unblocked: readonly string[], kept: readonly string[]): string {
  return [
    unblocked.length > 0 ? ` Unblocked ${digestsInWords(unblocked)}.` : '',
    kept.length > 0 ? ` Other blocks still refuse ${digestsInWords(kept)}.` : '',
  ].join('')
}

/** A notice is passed in the URL, so a long list is truncated. */
export function digestsInWords(digests: readonly string[]): string {
  const all = [...new Set(digests)].map(withShortDigests)
  return inWords(all.length > MOST_DIGESTS ? [...all.slice(0, MOST_DIGESTS), `${all.length - MOST_DIGESTS} more`] : all)
}

/** A misspelt name would block nothing. An upstream that does not answer must not delay a block. */
async function refuseUnknown(rest: RestReader, key: string, name: string): Promise<void> {
  try {
    await rest.get(api`/repositories/${key}/package`, packageShape, { package: name })
  } catch (error) {
    if (!(error instanceof RegistryError)) throw error
    if (error.kind === 'missing') throw new RegistryError('invalid', `${key} has no package ${name}`)
  }
}

/**
 * Tags move, so rules know an image by its digest alone. A rule with a tag would block nothing. The images for the platforms of an index
 * get rules too, because clients can pull them by their own digests.
 */
async function imageOf(
  rest: RestReader,
  known: RepositoryJson,
  { name, versions }: Block,
): Promise<{ versions?: string; platforms?: string[] }> {
  if (versions === undefined || versions === '*' || (await formatIn(rest, known))?.versioning !== 'tags') return {}
  const query = { package: name, version: versions }
  const isDigest = /^sha\d+:/.test(versions)
  const image =
    name &&
    (await rest.find(api`/repositories/${known.key}/version`, versionShape, query).catch((error: unknown) => {
      if (!isDigest || !(error instanceof RegistryError)) throw error
    }))
  if (image) return { versions: image.id, platforms: image.parts.map(({ id }) => id) }
  if (isDigest) return {}
  throw new RegistryError('invalid', 'An image is blocked by its name, and one of its tags or its digest')
}

export function blockOf(form: URLSearchParams): Block {
  const [name, versions, digest, licence, reason = ''] = ['name', 'versions', 'digest', 'licence', 'reason'].map(
    (field) => filledValue(form, field),
  )
  return { name, versions, digest, licence, reason }
}

function textOf({ name, versions, digest, licence, reason }: Block): string {
  return JSON.stringify([name, versions, digest, licence, reason])
}
