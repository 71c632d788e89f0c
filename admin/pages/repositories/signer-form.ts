/** The form that adds a signer. Its recipes ask for what people know, such as a repository on GitHub, and derive the patterns from that. */
import type { z } from 'zod'
import type { signatureSettingsShape } from '../../../protocol/rest/shapes/signatures.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { manualPath } from '../../../protocol/runtime/manual.js'
import type { FieldBuilder } from '../../fields.js'
import { filledValue } from '../../form.js'
import { type Content, type Html, html } from '../../html.js'
import type { PageContext } from '../page.js'

export type SignatureSettings = z.output<typeof signatureSettingsShape>
type SignerValues = Record<string, string | undefined>

interface SignerRecipe {
  title: string
  isKeyless: boolean
  fields: (fields: FieldBuilder, schemes: SignatureSettings['schemes']) => Content
  /** Default: the fields as they were typed. */
  signerIn?: (form: URLSearchParams) => SignerValues
}

const SIGNER_FIELDS = ['issuer', 'source', 'builder', 'key', 'subject', 'packages'] as const
const KEYS = {
  sigstore: 'the public key of cosign',
  notation: 'certificates of authorities for notation',
  openpgp: 'OpenPGP keys in ASCII armour',
}
const GITHUB = { site: 'https://github.com', issuer: 'https://token.actions.githubusercontent.com' }
const REFERENCE_HINT = 'Such as refs/heads/main or refs/tags/v*. Empty: any'

const RECIPES: Readonly<Record<string, SignerRecipe>> = {
  github: {
    title: 'GitHub Actions',
    isKeyless: true,
    fields: (fields) => [
      fields.text('project', 'Repository on GitHub', {
        required: true,
        hint: 'Such as acme/shop, or acme/* for all of an organisation',
      }),
      fields.text('workflow', 'Workflow file', { hint: 'Such as release.yml. Empty: any' }),
      fields.text('reference', 'Branch or tag', { hint: REFERENCE_HINT }),
    ],
    signerIn: (form) => {
      const source = sourceIn(form, GITHUB.site)
      const [workflow, reference] = [filledValue(form, 'workflow')?.split('/').at(-1), referenceIn(form)]
      const builder = `${source}/.github/workflows/${workflow ?? '*'}@${reference ?? 'refs/*'}`
      return { issuer: GITHUB.issuer, source, builder: (workflow ?? reference) && builder }
    },
  },
  gitlab: {
    title: 'GitLab CI',
    isKeyless: true,
    fields: (fields) => [
      fields.text('site', 'Address of GitLab', { required: true, value: 'https://gitlab.com' }),
      fields.text('project', 'Project', { required: true, hint: 'Such as acme/shop, or acme/* for all of a group' }),
      fields.text('reference', 'Branch or tag', { hint: REFERENCE_HINT }),
    ],
    signerIn: (form) => {
      const issuer = (filledValue(form, 'site') ?? '').replace(/\/$/, '')
      const [source, reference] = [sourceIn(form, issuer), referenceIn(form)]
      return { issuer, source, builder: reference && `${source}//.gitlab-ci.yml@${reference}` }
    },
  },
  key: {
    title: 'A key',
    isKeyless: false,
    fields: (fields, schemes) => [
      fields.area('key', 'Keys', { required: true, hint: `Paste ${schemes.map((one) => KEYS[one]).join(', or ')}` }),
      schemes.includes('notation') &&
        fields.text('subject', 'Subject', { hint: 'With authorities: such as C=US, ST=WA, O=Acme, or * for any' }),
      schemes.includes('sigstore') &&
        fields.more("Demand a source or a builder in cosign's attestations", buildFields(fields)),
    ],
  },
  other: {
    title: 'Another issuer',
    isKeyless: true,
    fields: (fields) => [
      fields.text('issuer', 'Issuer', { required: true, hint: 'The address of the identity provider' }),
      buildFields(fields),
    ],
  },
}

export function signerForm(
  { policy, schemes, has_trust_root: hasRoot }: SignatureSettings,
  context: PageContext,
): Html {
  const { forms, query, path, params } = context
  const offered = Object.entries(RECIPES).filter(([, { isKeyless }]) => !isKeyless || schemes.includes('sigstore'))
  const typed = forms.typed('create')
  const wanted = (typed ?? query).get('recipe') ?? (typed && (typed.get('key') ? 'key' : 'other'))
  const [name = '', recipe] = offered.find(([one]) => one === wanted) ?? offered[0] ?? []
  const links = offered.map(
    ([one, { title }]) =>
      html`<a href="${path}?new=yes&amp;recipe=${one}"${one === name && html` aria-current="true"`}>${title}</a>`,
  )
  const form = forms.form('create', { button: 'Trust this signer', hidden: { recipe: name } }, (fields) => [
    recipe?.fields(fields, schemes),
    fields.choose('packages', 'Packages', 'package', {
      of: params.repository ?? '',
      hint: 'A name or a pattern. Empty: it may sign all',
    }),
    policy === null && modeField(fields, 'report'),
  ])
  return html`${offered.length > 1 && html`<nav class="tabs" aria-label="Kind of signer">${links}</nav>`}${recipe?.isKeyless && !hasRoot && missingRootNotice(context)}${form}`
}

/** Throws `invalid`. */
export function signerIn(form: URLSearchParams): SignerValues {
  const typed = Object.fromEntries(SIGNER_FIELDS.map((name) => [name, filledValue(form, name)]))
  const recipe = Object.entries(RECIPES).find(([name]) => name === form.get('recipe'))?.[1]
  return { ...typed, ...recipe?.signerIn?.(form) }
}

export function missingRootNotice({ administers }: PageContext): Html {
  const remedy = administers
    ? html`<a href="/admin/trust-root">Pin one</a> first`
    : 'Ask an administrator of the registry to pin one'
  return html`<p class="notice">No keyless signature can be verified, because the registry has no trust root. ${remedy}; <a href="${manualPath('protection/signatures#keyless-signatures')}">the manual says where to get it</a>.</p>`
}

export function modeField(fields: FieldBuilder, mode: string): Html {
  const choices = [
    ['report', 'Only report', 'First see what the policy would refuse. Every version gets in'],
    ['enforce', 'Enforce', 'New versions are refused, or quarantined until their signature arrives'],
  ] as const
  return fields.radios('mode', 'Versions without a good signature', choices, mode)
}

function buildFields(fields: FieldBuilder): Content {
  return [
    fields.text('source', 'Source repository', {
      hint: 'Such as https://git.example/team/app, or https://git.example/team/*',
    }),
    fields.text('builder', 'Builder', { hint: 'The workflow or e-mail address. A * at the end stands for any rest' }),
  ]
}

/** People also paste the whole address of a repository. */
function sourceIn(form: URLSearchParams, site: string): string {
  const project = (filledValue(form, 'project') ?? '').replace(`${site}/`, '').replace(/(?:\.git)?\/?$/, '')
  if (/^[\w.-]+\/[\w.*/-]+$/.test(project)) return `${site}/${project}`
  throw new RegistryError('invalid', 'Name the repository with its owner, such as acme/shop or acme/*')
}

function referenceIn(form: URLSearchParams): string | undefined {
  const reference = filledValue(form, 'reference')
  if (reference === undefined || reference.startsWith('refs/')) return reference
  throw new RegistryError('invalid', `Write refs/heads/${reference} for a branch, or refs/tags/${reference} for a tag`)
}
