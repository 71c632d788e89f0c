/** What has to be entered for each identity provider, and at the provider. */

export interface ProviderField {
  name: string
  label: string
  hint?: string
  value?: string
  type?: 'password'
  optional?: true
  /** The text has several lines. */
  isLong?: true
}

export interface ProviderRecipe {
  id: string
  title: string
  kind: 'oidc' | 'oauth2' | 'saml' | 'ldap'
  /** One sentence for each step at the provider. */
  steps: readonly string[]
  fields: readonly ProviderField[]
  /** Settings that are the same for everybody. */
  settings: Readonly<Record<string, unknown>>
}

const CLIENT: readonly ProviderField[] = [
  { name: 'client_id', label: 'Client ID' },
  { name: 'client_secret', label: 'Client secret', type: 'password' },
]
const LOGIN_GROUPS: ProviderField = {
  name: 'login_groups',
  label: 'Groups that may log in',
  hint: 'Separated by commas. Empty: everybody whom the provider knows',
  optional: true,
}
const ADMIN_GROUPS: ProviderField = {
  name: 'admin_groups',
  label: 'Groups that administer Cairn',
  hint: 'Separated by commas',
  optional: true,
}
const GROUPS = [LOGIN_GROUPS, ADMIN_GROUPS]
const METADATA: readonly ProviderField[] = [
  { name: 'issuer', label: 'Entity ID of the provider' },
  { name: 'metadata_url', label: 'Address of its metadata', optional: true, hint: 'Or paste the metadata below' },
  { name: 'metadata', label: 'Metadata', optional: true, isLong: true },
]

export const RECIPES: readonly ProviderRecipe[] = [
  {
    id: 'entra',
    title: 'Entra ID',
    kind: 'oidc',
    steps: [
      'App registrations, New registration: a Web redirect URI with the address below.',
      'Certificates & secrets: make a client secret, and note when it expires.',
      'Token configuration, Add groups claim: Groups assigned to the application.',
    ],
    fields: [
      {
        name: 'issuer',
        label: 'Issuer',
        value: 'https://login.microsoftonline.com/TENANT-ID/v2.0',
        hint: 'With your tenant ID',
      },
      ...CLIENT,
      ...GROUPS,
    ],
    settings: { subject_claim: 'oid' },
  },
  {
    id: 'okta',
    title: 'Okta',
    kind: 'oidc',
    steps: [
      'Applications, Create App Integration: OIDC, Web Application, grant types Authorization Code and Refresh Token, with the redirect URI below, and the address after log-out as sign-out redirect URI.',
      'Sign On, OpenID Connect ID Token: groups claim type Filter, groups, Matches regex, .*',
    ],
    fields: [{ name: 'issuer', label: 'Issuer', value: 'https://ORGANISATION.okta.com' }, ...CLIENT, ...GROUPS],
    settings: { scopes: ['openid', 'profile', 'email', 'groups'] },
  },
  {
    id: 'keycloak',
    title: 'Keycloak',
    kind: 'oidc',
    steps: [
      'Clients, Create client: OpenID Connect, Client authentication on, Standard flow, with the redirect URI below, and the address after log-out as post logout redirect URI.',
      'Client scopes, CLIENT-dedicated, Add mapper, By configuration, Group Membership: token claim name groups, Full group path off.',
      'Settings, Logout settings: Front channel logout off, the back-channel logout URL below, and Backchannel logout session required on.',
    ],
    fields: [{ name: 'issuer', label: 'Issuer', value: 'https://HOST/realms/REALM' }, ...CLIENT, ...GROUPS],
    settings: {},
  },
  {
    id: 'oidc',
    title: 'Another OpenID provider',
    kind: 'oidc',
    steps: ['Register an application with the redirect URI below.'],
    fields: [{ name: 'issuer', label: 'Issuer' }, ...CLIENT, ...GROUPS],
    settings: {},
  },
  {
    id: 'github',
    title: 'GitHub',
    kind: 'oauth2',
    steps: [
      'Settings of the organisation, Developer settings, OAuth Apps, New: callback URL as below.',
      'Approve the application there if the organisation restricts third-party access.',
    ],
    fields: [
      { name: 'url', label: 'Address', value: 'https://github.com' },
      ...CLIENT,
      { ...LOGIN_GROUPS, hint: 'Such as acme or acme/team. Empty: everybody with an account there' },
      ADMIN_GROUPS,
    ],
    settings: { preset: 'github' },
  },
  {
    id: 'gitlab',
    title: 'GitLab',
    kind: 'oauth2',
    steps: ['Applications, Add new application: redirect URI as below, Confidential, scope read_api.'],
    fields: [{ name: 'url', label: 'Address' }, ...CLIENT, ...GROUPS],
    settings: { preset: 'gitlab' },
  },
  {
    id: 'active-directory',
    title: 'Active Directory',
    kind: 'ldap',
    steps: [
      'Make an account that may read users and groups, and add it to Windows Authorization Access Group.',
      'Give the domain controllers certificates, and export that of their authority as PEM.',
    ],
    fields: [
      { name: 'urls', label: 'Servers', hint: 'Such as ldaps://dc1.corp.example, separated by commas' },
      { name: 'bind_dn', label: 'Account', hint: 'Such as cairn@corp.example' },
      { name: 'bind_password', label: 'Password', type: 'password' },
      { name: 'user_base', label: 'Where users are', hint: 'Such as DC=corp,DC=example' },
      { name: 'group_base', label: 'Where groups are', optional: true },
      ...GROUPS,
      { name: 'ca', label: 'Certificate of the authority', hint: 'In PEM form', optional: true, isLong: true },
    ],
    settings: { preset: 'active-directory' },
  },
  {
    id: 'ldap',
    title: 'Another LDAP directory',
    kind: 'ldap',
    steps: ['Make an account that may read users and groups, unless everybody may.'],
    fields: [
      { name: 'urls', label: 'Servers', hint: 'Such as ldaps://ldap.example, separated by commas' },
      { name: 'bind_dn', label: 'Account', hint: 'Empty: anonymous', optional: true },
      { name: 'bind_password', label: 'Password', type: 'password', optional: true },
      { name: 'user_base', label: 'Where users are', hint: 'Such as ou=people,dc=example' },
      { name: 'group_base', label: 'Where groups are', optional: true },
      ...GROUPS,
      { name: 'ca', label: 'Certificate of the authority', hint: 'In PEM form', optional: true, isLong: true },
    ],
    settings: { preset: 'openldap' },
  },
  {
    id: 'saml',
    title: 'SAML: Google Workspace, ADFS and others',
    kind: 'saml',
    steps: [
      'Add an application with the addresses below, and let it send a user name, an e-mail address and the groups.',
      'If it wants to read our metadata, do this after the provider was added here. Before, the address has none.',
    ],
    fields: [
      ...METADATA,
      {
        name: 'subject_attribute',
        label: 'Attribute that identifies people',
        hint: 'One that never changes. Empty: the NameID',
        optional: true,
      },
      ...GROUPS,
    ],
    settings: {},
  },
]

/** Fields with several values. */
export const LISTS: readonly string[] = ['urls', 'login_groups', 'admin_groups']
