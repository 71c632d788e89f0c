/** Blocks: rules that refuse versions to everybody. They are shown as sentences, also while somebody types one. */
import { packageShape, versionShape } from '../../../protocol/api/shapes/packages.js'
import { RegistryError } from '../../../protocol/errors.js'
import { platformMark } from '../../../protocol/rules/platform-mark.js'
import { filledValue } from '../../form.js'
import { type Content, type Html, html } from '../../html.js'
import { api, type RestReader } from '../../rest.js'
import { address } from '../address.js'
import type { FormResult, FormSubmission, PageContext } from '../page.js'
import { formatIn, type RepositoryJson, repositoryOf } from './kinds.js'
import { inWords, sentences } from './sections.js'

type Block = NonNullable<RepositoryJson['blocked']>[number]

const MOST_DIGESTS = 20

export function blockList(blocked: readonly Block[], { administers, forms }: PageContext): Html {
  const all = blocked.map((one) => ({
    text: html`<strong>Nobody gets ${blockedInWords(one)}.</strong> ${one.reason}`,
    actions:
      administers &&
      forms.form('unblock', { button: 'Unblock', of: textOf(one), label: `Unblock ${blockedInWords(one)}` }),
  }))
  return sentences(all, 'No version is blocked.')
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
    fields.text('reason', 'Reason', { required: true, hint: 'Shown to everybody who asks for the version' }),
    fields.more('By licence or checksum', [
      fields.text('licence', 'Licence', { hint: 'Such as AGPL-*' }),
      fields.text('digest', 'SHA-256', { hint: 'The checksum of any of its files' }),
    ]),
    forms.wasRefused('create') && fields.check('anyway', 'Block it even if there is no such package yet'),
  ])
}

export function blockEffect(form: URLSearchParams): Content {
  const { reason, ...what } = blockOf(form)
  if (Object.values(what).every((value) => value === undefined)) return ''
  return `Nobody will get ${blockedInWords(what)}. Nothing is deleted.${reason === '' ? '' : ` Clients are told: ${reason}`}`
}

export async function block({ rest, params, form }: FormSubmission): Promise<FormResult> {
  const known = await repositoryOf(rest, params)
  const { key, blocked = [] } = known
  const added = blockOf(form)
  if (added.name !== undefined && !added.name.includes('*') && !form.has('anyway'))
    await refuseUnknown(rest, key, added.name)
  const rules = await rulesFor(rest, known, added)
  await rest.send('PATCH', api`/repositories/${key}`, { blocked: [...blocked, ...rules] })
  return { redirect: `${address.repository(key)}/rules`, notice: `Blocked ${blockedInWords(added)}.` }
}

export async function unblock({ rest, params, of }: FormSubmission): Promise<FormResult> {
  const { key, blocked = [] } = await repositoryOf(rest, params)
  const gone = blocked.find((one) => textOf(one) === of)
  const others = blocked.filter((one) => textOf(one) !== of)
  const isIn = (rules: Block[], { name, versions }: Block) =>
    rules.some((one) => one.name === name && one.versions === versions)
  // The rules for the platforms of an index are removed together with the last rule for that index.
  const mark = gone?.versions !== undefined && !isIn(others, gone) && platformMark(gone.versions)
  const platforms = others.filter(({ name, reason }) => mark && name === gone?.name && reason.startsWith(mark))
  const left = others.filter((one) => !platforms.includes(one))
  await rest.send('PATCH', api`/repositories/${key}`, { blocked: left })
  const redirect = `${address.repository(key)}/rules`
  if (!gone) return { redirect, notice: 'That block was gone already.' }
  const images = [gone, ...platforms].filter(({ versions = '' }) => /^sha\d+:\w+$/.test(versions))
  const digests = (isLeft: boolean) =>
    images.filter((one) => isIn(left, one) === isLeft).map(({ versions = '' }) => versions)
  return { redirect, notice: `Unblocked ${blockedInWords(gone)}.${imagesAfterUnblock(digests(false), digests(true))}` }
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
  const all = [...new Set(digests)].map(shortened)
  return inWords(all.length > MOST_DIGESTS ? [...all.slice(0, MOST_DIGESTS), `${all.length - MOST_DIGESTS} more`] : all)
}

function shortened(versions: string): string {
  return versions.replace(/(sha\d+:\w{12})\w+/g, '$1…')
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
async function rulesFor(rest: RestReader, known: RepositoryJson, added: Block): Promise<Block[]> {
  const { name, versions } = added
  if (versions === undefined || versions === '*' || (await formatIn(rest, known))?.versioning !== 'tags') return [added]
  const query = { package: name, version: versions }
  const isDigest = /^sha\d+:/.test(versions)
  const image =
    name &&
    (await rest.find(api`/repositories/${known.key}/version`, versionShape, query).catch((error: unknown) => {
      if (!isDigest || !(error instanceof RegistryError)) throw error
    }))
  if (image) {
    const reason = platformMark(image.id) + added.reason
    return [{ ...added, versions: image.id }, ...image.parts.map(({ id }) => ({ ...added, versions: id, reason }))]
  }
  if (isDigest) return [added]
  throw new RegistryError('invalid', 'An image is blocked by its name, and one of its tags or its digest')
}

function blockOf(form: URLSearchParams): Block {
  const [name, versions, digest, licence, reason = ''] = ['name', 'versions', 'digest', 'licence', 'reason'].map(
    (field) => filledValue(form, field),
  )
  return { name, versions, digest, licence, reason }
}

/** For example 'left-pad 1.4.1', or 'any package under the licence AGPL-*'. */
function blockedInWords({ name, versions, licence, digest }: Omit<Block, 'reason'>): string {
  const named = versions === undefined ? `any version of ${name}` : `${name} ${shortened(versions)}`
  const unnamed = versions === undefined ? 'any package' : `version ${versions} of any package`
  return [
    name === undefined ? unnamed : named,
    licence !== undefined && `under the licence ${licence}`,
    digest !== undefined && `with a file whose SHA-256 is ${digest.replace(/^sha256:/, '').slice(0, 12)}…`,
  ]
    .filter((words) => words !== false)
    .join(' ')
}

/** Rules have no id, so a rule is named by its content. */
function textOf({ name, versions, digest, licence, reason }: Block): string {
  return JSON.stringify([name, versions, digest, licence, reason])
}
