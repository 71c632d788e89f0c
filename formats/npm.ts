/**
 * npm registries. The manifest of each version is stored as it was published, and joined with others into packuments. Tarballs are stored
 * at /{pkg}/-/{name}-{version}.tgz. The routes are those of npm 11, which pnpm, Yarn and Bun use as well.
 */

import type { Format } from '../protocol/format/format.js'
import { rootRoute } from '../protocol/format/root-route.js'
import { ask, read, write } from '../protocol/format/route.js'
import { json } from '../protocol/http/reply.js'
import { readCollaborators, readVisibility, setAccess } from './npm/access.js'
import { changeProfile, login, logout, ok, readProfile, readUser, readUserPackages, whoami } from './npm/account.js'
import { provenance } from './npm/attested.js'
import { bareFiles } from './npm/bare-file.js'
import { beginBrowserLogin, DONE_PATH, finishBrowserLogin } from './npm/browser-login.js'
import { packageClients } from './npm/clients.js'
import { facts } from './npm/facts.js'
import { grammar } from './npm/grammar.js'
import { installed } from './npm/installed.js'
import { lock } from './npm/lock.js'
import { readLocked } from './npm/locked.js'
import { NAME } from './npm/name.js'
import { nexus } from './npm/nexus.js'
import { ownPath } from './npm/other-paths.js'
import { isForWriting, readPackument, readVersion } from './npm/packument.js'
import { parseSpec, readAttestations } from './npm/provenance.js'
import { putPackage } from './npm/publish.js'
import { refusedRoutes } from './npm/refused.js'
import { search } from './npm/search.js'
import { auditTree, bulkAdvisories, readKeys } from './npm/security.js'
import { readTags, removeTag, setTag, setTags } from './npm/tags.js'
import { createToken, listTokens, revokeToken } from './npm/tokens.js'
import { exchangeToken } from './npm/trusted.js'
import { putRevision, removePackage, removeTarball } from './npm/unpublish.js'
import { upstream } from './npm/upstream.js'
import { verdaccioTokenAdvice } from './npm/verdaccio-token.js'

/** Access is always checked for the package, wherever its name is in the path. */
const OF_PACKAGE = { params: { package: NAME }, subject: ({ package: name = '' }: Record<string, string>) => name }
const DELETES = { ...OF_PACKAGE, action: 'delete' } as const
/** The path of another repository, on this registry or another one. */
const REGISTRY = /(?:(?:nexus\/)?(?:repository|content\/(?:repositories|groups))|npm|artifactory(?:\/api\/npm)?)\/[^/]+/
/** pnpm and Yarn 1 name npm in their User-Agent, too. */
const CLIENT = /(?:^| )(?:npm|Bun)[/ ]/
const OF_UPSTREAMS = { asksUpstreams: true } as const
/** Account routes only require read access, because all users may change their own account. */
const OWN_ACCOUNT = { action: 'read' } as const

export const npm: Format = {
  name: 'npm',
  title: 'npm',
  synonyms: ['node', 'javascript'],
  sign: { letters: 'npm', colour: '#b82a28' },
  nexus,
  hashes: ['sha1', 'sha512'],
  rootRoutes: [
    rootRoute('POST', '/-/npm/v1/oidc/token/exchange/package/:package*', exchangeToken),
    rootRoute('GET', DONE_PATH, finishBrowserLogin),
  ],
  logins: [
    rootRoute('POST', '/-/v1/login', beginBrowserLogin),
    rootRoute('PUT', '/-/user/:user', login),
    rootRoute('PUT', '/-/user/:user/-rev/:rev', login),
  ],
  ownPath,
  routes: [
    read('/-/ping', ok, { lists: true }),
    read('/-/whoami', whoami, { lists: true }),
    read('/-/v1/search', search, { ...OF_UPSTREAMS, lists: true }),
    write('DELETE', '/-/user/token/:token', logout, OWN_ACCOUNT),
    read('/-/user/:user/package', readUserPackages),
    read('/-/user/:user', readUser),
    read('/-/npm/v1/user', readProfile),
    write('POST', '/-/npm/v1/user', changeProfile, OWN_ACCOUNT),
    read('/-/npm/v1/tokens', listTokens),
    write('POST', '/-/npm/v1/tokens', createToken, OWN_ACCOUNT),
    write('DELETE', '/-/npm/v1/tokens/token/:token', revokeToken, OWN_ACCOUNT),
    read('/-/npm/v1/keys', readKeys, OF_UPSTREAMS),
    read('/-/npm/v1/attestations/:spec*', readAttestations, {
      ...OF_UPSTREAMS,
      subject: ({ spec = '' }) => parseSpec(spec).name,
    }),
    ask('/-/npm/v1/security/advisories/bulk', bulkAdvisories, OF_UPSTREAMS),
    ask('/-/npm/v1/security/audits/quick', auditTree, OF_UPSTREAMS),
    ask('/-/npm/v1/security/audits', auditTree, OF_UPSTREAMS),

    read('/-/package/:package/dist-tags', readTags, OF_PACKAGE),
    write('PUT', '/-/package/:package/dist-tags', setTags, OF_PACKAGE),
    write('POST', '/-/package/:package/dist-tags', setTags, OF_PACKAGE),
    write('PUT', '/-/package/:package/dist-tags/:tag', setTag, OF_PACKAGE),
    write('POST', '/-/package/:package/dist-tags/:tag', setTag, OF_PACKAGE),
    write('DELETE', '/-/package/:package/dist-tags/:tag', removeTag, OF_PACKAGE),
    read('/-/package/:package/visibility', readVisibility, OF_PACKAGE),
    read('/-/package/:package/collaborators', readCollaborators, OF_PACKAGE),
    write('POST', '/-/package/:package/access', setAccess, OF_PACKAGE),
    ...refusedRoutes,

    read('/', ok),
    read('/:registry/:package/-/:file', readLocked, {
      params: { package: NAME, registry: REGISTRY },
      subject: ({ package: name, file }) => `${name}/-/${file}`,
    }),
    read('/:package', readPackument, { ...OF_PACKAGE, preparesWrite: ({ query }) => isForWriting(query) }),
    read('/:package/:version', readVersion, OF_PACKAGE),
    write('PUT', '/:package', putPackage, OF_PACKAGE),
    write('PUT', '/:package/-rev/:rev', putRevision, { ...OF_PACKAGE, seesAsReader: true }),
    write('DELETE', '/:package/-rev/:rev', removePackage, { ...DELETES, seesAsReader: true }),
    write('DELETE', '/:package/-/:file/-rev/:rev', removeTarball, DELETES),
  ],

  oldTokenAdvice: verdaccioTokenAdvice,
  isOwnClient: ({ headers }) =>
    CLIENT.test(headers.get('user-agent') ?? '') || headers.get('accept')?.includes('application/vnd.npm.') === true,
  quotaStatus: 413,
  /** npm prints the text in `error`. */
  withNotice: (reply, line) => ({ ...reply, headers: { ...reply.headers, 'npm-notice': line } }),
  error: ({ message, code }, status) => json({ error: message, code }, status),

  upstream,
  grammar,
  facts,
  dependencies: async () => (await import('./npm/needs.js')).readDependencies,
  nextRequests: async () => (await import('./npm/next.js')).readNextRequests,
  installed,
  advisories: { ecosystems: ['npm'], archives: ['npm'] },
  provenance,
  lock,

  bareFiles,
  imports: async () => (await import('./npm/imported.js')).imports,
  signatures: async () => (await import('./npm/signatures.js')).signatures,
  packageClients,
}
