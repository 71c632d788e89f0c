/** Leads through the setup of an identity provider. REST tests it before it is added. */
import { providerList } from '../../../protocol/rest/shapes/providers.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { copyable } from '../../copy.js'
import type { FieldBuilder } from '../../fields.js'
import { filledValue } from '../../form.js'
import { type Content, type Html, html } from '../../html.js'
import { api } from '../../rest.js'
import { secretField, sendWithSecret } from '../kept-secrets.js'
import { type AdminPage, adminPath, type PageContext } from '../page.js'
import { LISTS, type ProviderField, type ProviderRecipe, RECIPES } from './provider-recipes.js'

export const NEW_PROVIDER = '/admin/new/identity-provider'

const wizard: AdminPage = {
  path: NEW_PROVIDER,
  maxFormBytes: 1024 * 1024,
  show: async (context) => {
    const trail = [{ text: 'Sign-on', path: '/admin/identity-providers' }]
    const { items } = await context.rest.get(api`/identity-providers`, providerList)
    const recipe = RECIPES.find(({ id }) => id === context.query.get('provider'))
    if (!context.administers)
      return {
        title: 'New identity provider',
        trail,
        content: html`<p class="empty">Only administrators add identity providers.</p>`,
      }
    if (!recipe) return { title: 'New identity provider', trail, content: chooseProvider() }
    const taken = items.map(({ key }) => key)
    return { title: recipe.title, trail, content: setup(recipe, taken, context) }
  },
  handlers: {
    create: async (submission) => {
      const { rest, form } = submission
      const recipe = RECIPES.find(({ id }) => id === form.get('provider'))
      if (!recipe) throw new RegistryError('invalid', 'Choose a provider')
      const [key, title] = [filledValue(form, 'key') ?? '', filledValue(form, 'title')]
      const field = recipe.fields.find(({ type }) => type === 'password')?.name ?? ''
      await sendWithSecret(submission, { form: `new ${recipe.id}`, field }, (secret) => {
        const given = recipe.fields.flatMap(({ name }): [string, unknown][] => {
          const typed = name === field ? secret : form.get(name)
          // Passwords are not trimmed, since they may begin with a space.
          const value = name.endsWith('password') ? typed : typed?.trim()
          return value ? [[name, LISTS.includes(name) ? listIn(value) : value]] : []
        })
        const settings = { ...recipe.settings, ...Object.fromEntries(given) }
        return rest.send('POST', api`/identity-providers`, { key, kind: recipe.kind, title, settings })
      })
      return { redirect: adminPath`/identity-providers/${key}`, notice: `Tested and added ${title ?? key}.` }
    },
  },
}

export const newProviderPages: readonly AdminPage[] = [wizard]

/** Names of groups may contain spaces. */
function listIn(text: string): string[] {
  return text
    .split(',')
    .map((one) => one.trim())
    .filter((one) => one !== '')
}

export function chooseProvider(): Html {
  const card = ({ id, title, kind }: ProviderRecipe) =>
    html`<li><a href="${NEW_PROVIDER}?${new URLSearchParams({ provider: id }).toString()}"><strong>${title}</strong><span>${PROTOCOLS[kind]}</span></a></li>`
  return html`<p>Where do your people have their accounts?</p><ul class="choices">${RECIPES.map(card)}</ul>`
}

export const PROTOCOLS: Record<ProviderRecipe['kind'], string> = {
  oidc: 'OpenID Connect',
  oauth2: 'OAuth 2',
  saml: 'SAML 2',
  ldap: 'LDAP',
}

/** Addresses that a provider asks for, below the log-in page. */
const ADDRESSES: Record<ProviderRecipe['kind'], readonly [label: string, path: string][]> = {
  oidc: [
    ['Redirect URI', '/KEY/callback'],
    ['Address after log-out', ''],
    ['Back-channel logout URL', '/KEY/backchannel'],
  ],
  oauth2: [['Redirect URI', '/KEY/callback']],
  saml: [
    ['Assertion consumer service (ACS)', '/KEY/callback'],
    ['Entity ID and metadata', '/KEY/metadata'],
    ['Single logout service', '/KEY/slo'],
  ],
  ldap: [],
}

function setup(recipe: ProviderRecipe, taken: readonly string[], context: PageContext): Html {
  const { forms, site } = context
  const { id, title, kind, steps, fields } = recipe
  const key = taken.includes(id) ? `${id}-2` : id
  const addresses = ADDRESSES[kind].map(([label, path]) => {
    const address = `${site}/admin/login${path.replace('KEY', key)}`
    return html`<h3>${label}</h3>${copyable(address, label)}`
  })
  return html`<div class="recipe"><section><h2>1. At the provider</h2><ol>${steps.map((step) => html`<li>${step}</li>`)}</ol>
${addresses}</section>
<section><h2>2. Here</h2>${forms.form(
    'create',
    { button: 'Test and add', query: { provider: id }, hidden: { provider: id } },
    (builder) => [
      builder.text('key', 'Key', {
        value: key,
        required: true,
        hint: 'Part of the addresses in step 1: change it there, too',
      }),
      builder.text('title', 'Name on the log-in page', { value: title }),
      fields.map((field) => fieldOf(builder, field, id, context)),
    ],
  )}
<p class="note">The provider is added only if it answers. All other settings can be changed afterwards.</p></section></div>`
}

function fieldOf(
  builder: FieldBuilder,
  { name, label, hint = '', value = '', type, optional, isLong }: ProviderField,
  recipe: string,
  context: PageContext,
): Content {
  const options = { value, hint: [optional && 'Optional', hint].filter(Boolean).join('. '), required: !optional }
  if (type === 'password')
    return secretField(builder, context, { name: 'create', form: `new ${recipe}`, field: name, label }, options)
  return isLong ? builder.area(name, label, options) : builder.text(name, label, options)
}
