/** The signature policy of a repository as sentences, and the forms that change it. */
import { signatureSettingsShape } from '../../../protocol/rest/shapes/signatures.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { filledValue, linesOf } from '../../form.js'
import { type Content, type Html, html } from '../../html.js'
import { api, type RestReader } from '../../rest.js'
import { address } from '../address.js'
import type { FormResult, FormSubmission, PageContext } from '../page.js'
import { closed, inWords, sentences } from './sections.js'
import { missingRootNotice, modeField, type SignatureSettings, signerIn } from './signer-form.js'

type Policy = NonNullable<SignatureSettings['policy']>
type Signer = Policy['signers'][number]

export function settingsOf(rest: RestReader, key: string): Promise<SignatureSettings> {
  return rest.get(api`/repositories/${key}/signature-policy`, signatureSettingsShape)
}

export function policySection(key: string, policy: Policy, settings: SignatureSettings, context: PageContext): Html {
  const { configures, forms } = context
  const { mode, needs_provenance, exempt, signers } = policy
  const wanted = needs_provenance ? 'provenance' : 'a signature'
  const except = exempt.length > 0 ? `, except for ${inWords(exempt)}` : ''
  const listed = signers.map((one, i) => ({
    text: signerInWords(one),
    actions:
      configures(key) &&
      signers.length > 1 &&
      forms.form('distrust', { button: 'Remove', of: textOf(one), label: `Remove signer ${i + 1}` }),
  }))
  const form = () =>
    forms.form('mode', { button: 'Save the policy' }, (fields) => [
      modeField(fields, mode),
      settings.schemes.includes('sigstore') &&
        fields.check('provenance', 'Only provenance counts', {
          on: needs_provenance,
          hint: 'An attestation of the build, not a plain signature',
        }),
      fields.area('exempt', 'Packages that need no signature', {
        value: exempt.join('\n'),
        hint: 'Names or patterns, one on each line',
      }),
    ])
  const lacksRoot = !settings.has_trust_root && signers.some(({ issuer }) => issuer !== undefined)
  return html`<section class="signatures"><h2>Signature policy</h2>
${lacksRoot && missingRootNotice(context)}${settings.warnings.map((warning) => html`<p class="notice">${warning}.</p>`)}
<p>${mode === 'enforce' ? `New versions need ${wanted} from one of these signers${except}.` : `Every version gets in. Cairn only reports whether it has ${wanted} from one of these signers${except}. An enforced policy would have refused or quarantined the versions below that are not signed or not accepted.`}</p>
${sentences(listed, '')}
${configures(key) && [closed('Change the policy', form(), forms.wasRefused('mode')), forms.form('off', { button: 'Remove the policy', danger: 'Remove the policy, and approve what it has quarantined' })]}</section>`
}

export const policyHandlers = {
  create: (sent: FormSubmission) =>
    change(sent, 'Added the signer.', (before) => {
      const signer = signerIn(sent.form)
      return { mode: filledValue(sent.form, 'mode'), ...before, signers: [...(before?.signers ?? []), signer] }
    }),
  distrust: (sent: FormSubmission) =>
    change(sent, 'Removed the signer.', (before) => ({
      ...existing(before),
      signers: before?.signers.filter((one) => textOf(one) !== sent.of),
    })),
  mode: (sent: FormSubmission) =>
    change(sent, 'Saved the policy.', (before) => ({
      ...existing(before),
      mode: filledValue(sent.form, 'mode'),
      needs_provenance: sent.form.has('provenance'),
      exempt: linesOf(sent.form, 'exempt'),
    })),
  off: async ({ rest, params: { repository: key = '' } }: FormSubmission): Promise<FormResult> => {
    await rest.send('DELETE', api`/repositories/${key}/signature-policy`)
    return { redirect: `${address.repository(key)}/signatures`, notice: `${key} needs no signatures now.` }
  },
}

async function change(
  { rest, params: { repository: key = '' } }: FormSubmission,
  notice: string,
  after: (before: Policy | null) => object,
): Promise<FormResult> {
  await rest.send('PUT', api`/repositories/${key}/signature-policy`, after((await settingsOf(rest, key)).policy))
  return { redirect: `${address.repository(key)}/signatures`, notice }
}

function existing(policy: Policy | null): Policy {
  if (policy) return policy
  throw new RegistryError('conflict', 'The policy was removed meanwhile')
}

function signerInWords({ issuer, source, builder, subject, packages, key_names: names = [] }: Signer): Content {
  const who =
    issuer !== undefined
      ? `Keyless, by ${issuer}`
      : subject !== undefined
        ? `${subject === '*' ? 'Anybody' : subject}, certified by ${inWords(names)}`
        : inWords(names)
  const limits = [source && `from ${source}`, builder && `built by ${builder}`, packages && `for ${packages}`].filter(
    Boolean,
  )
  return html`<strong>${who}</strong>${limits.map((words) => `, ${words}`)}`
}

/** Signers have no id, so one is named by its content. */
function textOf({ key: _, ...signer }: Signer): string {
  return JSON.stringify(signer)
}
