/** The trust root of Sigstore, with which keyless signatures are verified. */
import { trustRootShape } from '../../../protocol/rest/shapes/signatures.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { html } from '../../html.js'
import { api } from '../../rest.js'
import { moment, row, table } from '../../table.js'
import type { AdminPage } from '../page.js'

const PATH = '/admin/trust-root'
const SERVICES = [
  ['certificate_authorities', 'Certificate authorities'],
  ['transparency_logs', 'Transparency logs'],
  ['certificate_logs', 'Certificate logs'],
  ['timestamp_authorities', 'Timestamp authorities'],
] as const

const trustRoot: AdminPage = {
  path: PATH,
  link: { text: 'Trust root', for: 'auditor' },
  maxFormBytes: 1024 * 1024,
  show: async ({ rest, forms, administers }) => {
    const root = await rest.get(api`/trust-root`, trustRootShape).catch((error: unknown) => {
      if (!(error instanceof RegistryError && error.kind === 'missing')) throw error
    })
    const form = () =>
      forms.form('create', { button: 'Pin this trust root' }, (fields) =>
        fields.area('document', 'Contents of trusted_root.json', {
          required: true,
          rows: 8,
          hint: 'Make it with cosign trusted-root create, or get it from TUF on a connected machine',
        }),
      )
    const listed = (addresses: string[]) => addresses.map((one) => one || 'unnamed').join(', ') || 'none'
    return {
      title: 'Trust root',
      ...(administers && { create: { text: root ? 'Replace the trust root' : 'Pin a trust root', form: form() } }),
      content: root
        ? html`<p>Keyless signatures are verified with the keys of these services, without asking them. When they get new keys, replace the trust root.</p>
${table(
  ['Service', 'Addresses'],
  SERVICES.map(([field, name]) => row(name, listed(root[field]))),
  '',
)}
<p class="note">Pinned on ${moment(root.pinned_at)} by ${root.pinned_by}.</p>
${administers && forms.form('remove', { button: 'Remove the trust root', danger: 'Remove the trust root' })}`
        : html`<p class="empty">No trust root of Sigstore is pinned, so no keyless signature can be verified. Signatures by keys need none.</p>`,
    }
  },
  handlers: {
    create: async ({ rest, form }) => {
      await rest.send('PUT', api`/trust-root`, form.get('document') ?? '')
      return { redirect: PATH, notice: 'Pinned the trust root.' }
    },
    remove: async ({ rest }) => {
      await rest.send('DELETE', api`/trust-root`)
      return { redirect: PATH, notice: 'Removed the trust root.' }
    },
  },
}

export const trustRootPages: readonly AdminPage[] = [trustRoot]
