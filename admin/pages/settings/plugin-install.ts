/** Installing or updating a plugin takes two steps: the first shows what it wants, and the second installs exactly that code. */
import type { z } from 'zod'
import { pluginPreviewShape, pluginShape } from '../../../protocol/rest/shapes/plugins.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { type Forms, filledValue } from '../../form.js'
import { type Content, type Html, html } from '../../html.js'
import { api } from '../../rest.js'
import { adminPath, type FormResult, type FormSubmission } from '../page.js'
import { changedSettings, settingField } from './plugin-form.js'

const MOST_BYTES = 512 * 1024
/** The second form carries the code in Base64. */
export const INSTALL_FORM_BYTES = 2 * MOST_BYTES

export function codeForm(forms: Forms, name: string): Html {
  return forms.fileForm(
    name,
    {},
    (fields) => html`<div class="more"><div class="fields">${fields.more('From a URL', [
      fields.text('url', 'URL', { hint: 'It needs a digest or a key' }),
      fields.text('sha256', 'SHA-256 of the file'),
      fields.area('signed_by', 'OpenPGP key', { hint: 'The signature is at the URL with .asc added' }),
    ])}
<div class="field"><label for="plugin-file">JavaScript file</label><input type="file" id="plugin-file" name="file" accept=".js,.mjs"></div>
<button class="main">Show what it wants</button></div></div>`,
  )
}

export function wantList(wants: readonly string[], added: readonly string[] = []): Content {
  return html`<ul>${wants.map((want) => html`<li>${added.includes(want) ? html`<strong>New: ${want}</strong>` : want}</li>`)}</ul>`
}

export async function previewCode({ rest, form, file }: FormSubmission): Promise<FormResult> {
  const bytes = file?.name ? await bytesOf(file.content) : undefined
  const [url, sha256, signed_by] = ['url', 'sha256', 'signed_by'].map((name) => filledValue(form, name))
  const code = { source: bytes?.toString('utf8'), url, sha256: sha256?.toLowerCase(), signed_by }
  const preview = pluginPreviewShape.parse(await rest.send('POST', api`/plugin-previews`, code))
  const from = bytes ? { code: bytes.toString('base64url') } : { url: url ?? '' }
  const verb = preview.installed_version === null ? 'Install' : 'Update'
  return {
    view: async ({ forms }) => ({
      title: `${verb} ${preview.name}?`,
      trail: [{ text: 'Plugins', path: adminPath`/plugins` }],
      content: agreement(preview, from, forms),
    }),
  }
}

export async function installCode({ rest, form, of }: FormSubmission): Promise<FormResult> {
  const code = form.get('code')
  const from = code === null ? { url: form.get('url') } : { source: Buffer.from(code, 'base64url').toString('utf8') }
  const draft = { ...from, sha256: form.get('sha256'), settings: changedSettings(form) }
  const sent = of === '' ? rest.send('POST', api`/plugins`, draft) : rest.send('PUT', api`/plugins/${of}`, draft)
  const { name, version, is_enabled } = pluginShape.parse(await sent)
  const next = is_enabled ? '' : ' It does nothing until you enable it.'
  return { redirect: adminPath`/plugins/${name}`, notice: `Installed ${name} ${version}.${next}` }
}

function agreement(preview: z.output<typeof pluginPreviewShape>, from: Record<string, string>, forms: Forms): Html {
  const { name, version, description, sha256, wants, new_wants, installed_version: installed } = preview
  const needed = preview.settings.filter(({ is_required, is_set }) => is_required && !is_set)
  const options = { button: 'Agree and install', of: installed === null ? '' : name, hidden: { ...from, sha256 } }
  return html`${description && html`<p>${description}</p>`}
<p>Version ${version}${installed !== null && `, in place of ${installed}`}. SHA-256 <code class="sum">${sha256}</code></p>
<section><h2>It wants to</h2>${wantList(wants, installed === null ? [] : new_wants)}${installed !== null && new_wants.length === 0 && html`<p>None of this is new.</p>`}</section>
${forms.form('install', options, (fields) => needed.map((setting) => settingField(fields, setting)))}`
}

async function bytesOf(content: AsyncIterable<Uint8Array>): Promise<Buffer> {
  const chunks: Buffer[] = []
  let size = 0
  for await (const chunk of content) {
    size += chunk.length
    if (size > MOST_BYTES) throw new RegistryError('too_large', `A plugin has at most ${MOST_BYTES} bytes`)
    chunks.push(Buffer.from(chunk))
  }
  return Buffer.concat(chunks)
}
