/** Leads through the setup of an identity provider. REST tests it before it is added. */
import { providerList } from '../../../protocol/api/shapes/providers.js'
import { RegistryError } from '../../../protocol/errors.js'
import { copyable } from '../../copy.js'
import type { FieldBuilder } from '../../fields.js'
import { filledValue } from '../../form.js'
import { type Html, html } from '../../html.js'
import { api } from '../../rest.js'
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
    create: async ({ rest, form }) => {
      const recipe = RECIPES.find(({ id }) => id === form.get('provider'))
      if (!recipe) throw new RegistryError('invalid', 'Choose a provider')
      const key = form.get('key')?.trim() ?? ''
      const given = recipe.fields.flatMap(({ name }): [string, unknown][] => {
        // Passwords are not trimmed, since they may begin with a space.
        const value = name.endsWith('password') ? form.get(name) || undefined : filledValue(form, name)
        return value === undefined ? [] : [[name, LISTS.includes(name) ? listIn(value) : value]]
      })
      const settings = { ...recipe.settings, ...Object.fromEntries(given) }
      await rest.send('POST', api`/identity-providers`, {
        ...{ key, kind: recipe.kind, title: filledValue(form, 'title'), settings },
      })
      return { redirect: adminPath`/identity-providers/${key}`, notice: 'made' }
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

function chooseProvider(): Html {
  const card = ({ id, title, kind }: ProviderRecipe) =>
    html`<li><a href="${NEW_PROVIDER}?${new URLSearchParams({ provider: id }).toString()}"><strong>${title}</strong><span>${WORDS[kind]}</span></a></li>`
  return html`<p>Where do your people have their accounts?</p><ul class="choices">${RECIPES.map(card)}</ul>`
}

const WORDS: Record<ProviderRecipe['kind'], string> = {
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

function setup(recipe: ProviderRecipe, taken: readonly string[], { forms, site }: PageContext): Html {
  const { id, title, kind, steps, fields } = recipe
  const key = taken.includes(id) ? `${id}-2` : id
  const addresses = ADDRESSES[kind].map(([label, path]) => {
    const address = `${site}/admin/login${path.replace('KEY', key)}`
    return html`<h3>${label}</h3>${copyable(address, label)}`
  })
  return html`<section><h2>At the provider</h2><ol>${steps.map((step) => html`<li>${step}</li>`)}</ol>
${addresses}</section>
<section><h2>Here</h2>${forms.form(
    'create',
    { button: 'Test and add', query: { provider: id }, hidden: { provider: id } },
    (builder) => [
      builder.text('key', 'Key', {
        value: key,
        required: true,
        hint: 'Part of the addresses above: change it there, too',
      }),
      builder.text('title', 'Name on the log-in page', { value: title }),
      fields.map((field) => fieldOf(builder, field)),
    ],
  )}
<p class="note">The provider is added only if it answers. All other settings can be changed afterwards.</p></section>`
}

function fieldOf(
  builder: FieldBuilder,
  { name, label, hint = '', value = '', type, optional, isLong }: ProviderField,
): Html {
  const said = [optional && 'Optional', hint].filter((one) => one).join('. ')
  if (isLong) return builder.area(name, label, { hint: said })
  return builder.text(name, label, { value, hint: said, required: !optional, ...(type ? { type } : {}) })
}
