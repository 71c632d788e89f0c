/**
 * One request for every route that a format registers, and the right that it needs according to its protocol: GET reads, DELETE removes,
 * everything else writes; exceptions are listed here. A route without a request is an error.
 */

import { formats } from '../../formats/index.js'
import type { Format } from '../../protocol/format/format.js'
import type { RootRoute } from '../../protocol/format/root-route.js'
import type { FormatRoute } from '../../protocol/format/route.js'
import { compileRoutes } from '../../protocol/http/route.js'
import { provenance } from '../support/chart.js'
import { lfsPath, storePath } from '../support/lfs-object.js'
import { PUSH_TYPE } from '../support/nuget-package.js'
import { FORM_TYPE } from '../support/python-package.js'
import { PLATFORM, providerPath } from '../support/terraform.js'
import { conanOf, digestOf, layerOf, once, publishable } from './flowers.js'
import type { Need } from './model.js'

export interface Asked {
  name: string
  method: string
  /** Path inside the repository, for a package. */
  path: (flower: string) => string
  body: ((flower: string) => string | Uint8Array) | undefined
  /** Headers that belong to the body. */
  headers?: Record<string, string> | undefined
  /** The path that the gate must check: it begins with the package's name, wherever that name is in the URL. undefined: all paths. */
  subject: (flower: string) => string | undefined
  need: Need
  writes: boolean
  /** The status does not reveal whether anything exists. */
  empty: boolean
}

const UPLOAD = '0b7f6c1e-1111-4111-8111-111111111111'

/** By format and name of the parameter. */
const PARAMETERS: Record<string, (flower: string) => Record<string, string>> = {
  generic: (path) => ({ path: `${path}/file.txt` }),
  alpine: (name) => ({
    path: `edge/main/x86_64/${name}-1.0.0.apk`,
    directory: 'edge/main/x86_64',
    index: 'APKINDEX.tar.gz',
    keys: 'keys.txt',
  }),
  cargo: (crate) => ({ crate, version: '1.0.0', first: crate.slice(0, 2), second: crate.slice(2, 4) }),
  composer: (name) => ({
    vendor: 'acme',
    name,
    version: '1.0.0',
    document: `${name}.json`,
    file: `acme-${name}-1.0.0.zip`,
    archive: 'any.zip',
  }),
  conan: (name) => {
    const { recipe, binary } = conanOf(name)
    const reference = { name, version: '1.0.0', user: '_', channel: '_' }
    return {
      ...reference,
      recipe: recipe.revision,
      id: binary.id,
      revision: binary.revision,
      path: 'conanmanifest.txt',
    }
  },
  conda: (name) => ({
    name,
    subdir: 'noarch',
    file: `${name}-1.0.0-0.conda`,
    index: 'repodata.json',
    shard: `${'0'.repeat(64)}.msgpack.zst`,
  }),
  debian: (name) => ({
    package: name,
    version: '1.0',
    architecture: 'amd64',
    suite: 'stable',
    component: 'main',
    file: `${name}_1.0_amd64.deb`,
    path: `pool/${name}/`,
    index: 'dists/stable/InRelease',
  }),
  gitlfs: (folder) => ({
    objects: `${folder}/objects`,
    locks: `${folder}/locks`,
    id: '1',
    path: `${folder}/${lfsPath(`a ${folder}`)}`,
    unsized: `${folder}/${storePath(`a ${folder}`)}`,
  }),
  go: (flower) => ({ module: `example.com/${flower}`, file: 'v1.0.0.zip' }),
  helm: (name) => ({
    name,
    version: '1.0.0',
    file: `${name}-1.0.0.tgz`,
    digest: digestOf(publishable('helm', name)),
    reference: '1.0.0',
    id: UPLOAD,
  }),
  huggingface: (flower) => ({
    kind: 'models',
    id: `acme/${flower}`,
    name: `acme/${flower}`,
    revision: 'main',
    folder: 'main',
    file: 'main/file.txt',
    sha256: '0'.repeat(64),
    stored: `blobs/${'0'.repeat(64)}`,
  }),
  maven: (flower) => ({ path: `com/example/${flower}/1.0.0/${flower}-1.0.0.jar` }),
  npm: (flower) => ({
    package: flower,
    version: '1.0.0',
    file: `${flower}-1.0.0.tgz`,
    rev: '1',
    tag: 'latest',
    user: 'reader',
    token: 'no-such-token',
    spec: `${flower}@1.0.0`,
    registry: 'repository/elsewhere',
    scope: 'scope',
    team: 'team',
  }),
  nuget: (id) => ({
    id,
    version: '1.0.0',
    file: `${id}.1.0.0.nupkg`,
    part: 'readme',
    registration: 'registration',
    leaf: '1.0.0.json',
    lower: '1.0.0',
    upper: '1.0.0',
    place: 'v3/publish',
    list: 'Search()',
    key: `Packages(Id='${id}',Version='1.0.0')`,
  }),
  oci: (name) => ({ name, digest: digestOf(layerOf(name)), reference: 'latest', id: UPLOAD }),
  pypi: (name) => ({ name, id: 'TEST-1', version: '1.0.0', file: `${name}-1.0.0-py3-none-any.whl` }),
  rpm: (name) => ({
    path: `Packages/${name}-1.0-1.noarch.rpm`,
    file: name === 'absent' ? 'comps.xml' : 'repomd.xml',
  }),
  rubygems: (gem) => ({ gem, file: `${gem}-1.0.0.gem`, spec: `${gem}-1.0.0.gemspec.rz`, document: `${gem}.json` }),
  terraform: (flower) => {
    const [name, [os = '', arch = '']] = [`acme/${flower}`, PLATFORM.split('_')]
    const path = providerPath(name).slice(1)
    const file = path.slice(path.lastIndexOf('/') + 1)
    return {
      name,
      module: `${name}/aws`,
      version: '1.0.0',
      os,
      arch,
      sums: 'SHA256SUMS',
      host: 'any.example',
      path,
      file,
    }
  },
}

/** By format, method and pattern. Changes to existing versions (a yank, a tag) are writes. */
const NEEDS: Record<string, Need> = {
  'generic GET /-/uploads/:path*': 'write',
  'cargo DELETE /api/v1/crates/:crate/:version/yank': 'write',
  'cargo DELETE /api/v1/crates/:crate/owners': 'write',
  'cargo GET /api/v1/me': 'user',
  'cargo GET /api/v1/crates': 'list',
  'composer GET /packages.json': 'list',
  'composer GET /list.json': 'list',
  'composer GET /search.json': 'list',
  'composer POST /security-advisories': 'list',
  'conan GET /v2/users/authenticate': 'account',
  'conan POST /v2/users/authenticate': 'account',
  'conan GET /v1/ping': 'list',
  'conan GET /v2/users/check_credentials': 'listing user',
  'conan GET /v2/conans/search': 'list',
  'conda GET /:subdir/repodata_shards.msgpack.zst': 'list',
  'conda GET /:subdir/shards/:shard': 'list',
  'conda GET /:subdir/:index': 'list',
  // test/formats/gitlfs/gitlfs.test.ts has the batches for uploads.
  'gitlfs POST /:objects/batch': 'read',
  'helm GET /api/charts': 'list',
  'huggingface GET /api/:kind': 'list',
  'huggingface GET /api/whoami-v2': 'listing user',
  'huggingface POST /api/validate-yaml': 'list',
  'huggingface POST /api/:kind/:id/paths-info/:revision*': 'read',
  'npm GET /-/v1/search': 'list',
  'npm GET /-/whoami': 'user',
  'npm GET /-/npm/v1/user': 'user',
  'npm GET /-/npm/v1/tokens': 'user',
  'npm GET /-/user/:user/package': 'user',
  // Refused to everybody, because accounts are changed elsewhere.
  'npm POST /-/npm/v1/user': 'read',
  'npm POST /-/npm/v1/tokens': 'user',
  'npm DELETE /-/user/token/:token': 'user',
  'npm DELETE /-/npm/v1/tokens/token/:token': 'user',
  'npm POST /-/npm/v1/security/advisories/bulk': 'read',
  'npm POST /-/npm/v1/security/audits/quick': 'read',
  'npm POST /-/npm/v1/security/audits': 'read',
  'npm DELETE /-/package/:package/dist-tags/:tag': 'write',
  'npm DELETE /-/team/:scope/:team/package': 'write',
  'nuget GET /v3/search': 'list',
  'nuget GET /v3/autocomplete': 'list',
  'nuget GET /v2/FindPackagesById()': 'list',
  'nuget GET /v2/:list': 'list',
  'nuget GET /FindPackagesById()': 'list',
  'nuget GET /:list': 'list',
  // Unlisting.
  'nuget DELETE /:place/:id/:version': 'write',
  'nuget DELETE /:id/:version': 'write',
  'oci GET /v2/_catalog': 'list',
  'oci GET /v2/:name*/blobs/uploads/:id': 'write',
  'oci DELETE /v2/:name*/blobs/uploads/:id': 'write',
  'pypi GET /simple/': 'list',
  'pypi POST /v1/query': 'read',
  'pypi POST /v1/querybatch': 'read',
  'pypi DELETE /pypi/:name/:version/yank': 'write',
  'rubygems GET /': 'list',
  'rubygems POST /api/v1/api_key': 'account',
  'rubygems DELETE /api/v1/gems/:gem/owners': 'write',
  'terraform GET /.well-known/terraform.json': 'list',
}

const EMPTY = new Set([
  // It has only addresses.
  'composer GET /packages.json',
  // Users can list only their own packages.
  'npm GET /-/user/:user/package',
  // The list is empty if the object does not exist.
  'gitlfs GET /:locks',
  'oci GET /v2/:name*/referrers/:digest',
  // No shard has this digest. test/formats/conda/conda.test.ts asks for real ones.
  'conda GET /:subdir/shards/:shard',
  // No model has a blob with this hash.
  'huggingface GET /:name/-/:stored*',
  // No package has a name of this length.
  'cargo GET /1/:crate',
  'cargo GET /2/:crate',
  'cargo GET /3/:first/:crate',
  'pypi GET /',
  'npm GET /-/npm/v1/attestations/:spec*',
  // No upstream and no advisory tells vulnerabilities.
  'pypi GET /v1/vulns/:id',
  'nuget GET /v3/vulnerabilities/index.json',
  'nuget GET /v3/vulnerabilities/all.json',
  // Refused to everybody.
  'huggingface GET /api/:kind/:id/xet-write-token/:revision*',
  'npm GET /-/stage',
  'npm GET /-/package/:package/trust',
  'pypi GET /integrity/:name/:version/:file/provenance',
  'rubygems GET /',
  'terraform GET /.well-known/terraform.json',
  // The planted package is a provider.
  'terraform GET /v1/modules/:module/versions',
  'terraform GET /v1/modules/:module/:version/download',
  'terraform GET /v1/modules/:module/:version/download/:file',
])

export function requestsFor(format: Format): Asked[] {
  const { match } = compileRoutes(format.routes)
  const file: Asked = {
    name: `${format.name} GET a file`,
    method: 'GET',
    need: 'read',
    body: undefined,
    writes: false,
    empty: false,
    path: (flower) => pathOfFile(format, flower),
    subject: (flower) => below(format.name, flower),
  }
  const logins = (format.logins ?? []).map((route) => loginFor(format, route))
  // Routes that another format has, too, are tested there.
  const shared = formats.find(({ name }) => name === format.sharesRootOf)?.routes ?? []
  const own = format.routes.filter((route) => !shared.includes(route))
  const asked = [...logins, ...own.map((route) => requestFor(format, route, match))]
  return match('GET', file.path('violet')).kind === 'none' ? [...asked, file] : asked
}

/** Prefix of the checked paths for everything about a package. */
export function below(format: string, flower: string): string {
  return (BELOW[format] ?? '') + flower
}

const BELOW: Record<string, string> = {
  alpine: 'edge/main/x86_64/',
  composer: 'acme/',
  debian: 'pool/',
  go: 'example.com/',
  huggingface: 'acme/',
  maven: 'com/example/',
  rpm: 'Packages/',
  terraform: 'acme/',
}

export function pathOfFile({ name }: Format, flower: string): string {
  return FILES[name]?.(flower) ?? unreachable(`${name}: a file`)
}

const FILES: Record<string, (flower: string) => string> = {
  generic: (flower) => `/${flower}/file.txt`,
  alpine: (flower) => `/edge/main/x86_64/${flower}-1.0.0.apk`,
  cargo: (flower) => `/${flower}/${flower}-1.0.0.crate`,
  composer: (flower) => `/acme/${flower}/1.0.0/acme-${flower}-1.0.0.zip`,
  conan: (flower) => `/${flower}/1.0.0/_/_/revisions/${conanOf(flower).recipe.revision}/files/conanfile.py`,
  conda: (flower) => `/noarch/${flower}-1.0.0-0.conda`,
  debian: (flower) => `/pool/${flower}/1.0/${flower}_1.0_amd64.deb`,
  gitlfs: (flower) => `/${flower}/${lfsPath(`a ${flower}`)}`,
  go: (flower) => `/example.com/${flower}/@v/v1.0.0.zip`,
  helm: (flower) => `/${flower}/${flower}-1.0.0.tgz`,
  huggingface: (flower) => `/acme/${flower}/resolve/main/file.txt`,
  maven: (flower) => `/com/example/${flower}/1.0.0/${flower}-1.0.0.jar`,
  npm: (flower) => `/${flower}/-/${flower}-1.0.0.tgz`,
  nuget: (flower) => `/${flower}/1.0.0/${flower}.1.0.0.nupkg`,
  oci: (flower) => `/v2/${flower}/blobs/${digestOf(layerOf(flower))}`,
  pypi: (flower) => `/${flower}/1.0.0/${flower}-1.0.0-py3-none-any.whl`,
  rpm: (flower) => `/Packages/${flower}-1.0-1.noarch.rpm`,
  rubygems: (flower) => `/${flower}/${flower}-1.0.0.gem`,
  terraform: (flower) => providerPath(`acme/${flower}`),
}

/** A log-in route accepts requests from everybody, unless the credentials are in the request's headers. */
function loginFor(format: Format, { method, pattern }: RootRoute): Asked {
  const name = `${format.name} ${method} ${pattern}`
  const path = fill(name, pattern, PARAMETERS[format.name]?.('absent') ?? {})
  const subject = () => path.slice(1)
  const need = NEEDS[name] ?? 'login'
  return { name, method, path: () => path, body: undefined, subject, need, writes: method !== 'GET', empty: true }
}

function fill(name: string, pattern: string, values: Record<string, string>): string {
  return pattern.replace(/:([A-Za-z_]\w*)\*?/g, (_, key: string) => values[key] ?? unreachable(name))
}

function requestFor(
  format: Format,
  route: FormatRoute,
  match: ReturnType<typeof compileRoutes<FormatRoute>>['match'],
): Asked {
  const name = `${format.name} ${route.method} ${route.pattern}`
  // The planted packages must stay, so requests that change something use a name that does not exist.
  const path = once((flower) =>
    fill(name, route.pattern, PARAMETERS[format.name]?.(route.writes ? 'absent' : flower) ?? {}),
  )
  const found = match(route.method, path('violet'))
  if (found.kind !== 'found' || found.route !== route) return unreachable(name)
  const body = BODIES[name]
  const subject = (flower: string) => {
    if (route.whole) return undefined
    const asked = path(flower)
    const named = body || route.writes ? 'absent' : flower
    return body || asked.includes(named) ? below(format.name, named) : asked.slice(1)
  }
  const need = needOf(name)
  const { writes } = route
  return {
    name,
    method: route.method,
    path,
    body,
    headers: HEADERS[name],
    subject,
    need,
    writes,
    empty: EMPTY.has(name),
  }
}

/** Bodies for routes whose handlers ask the gate themselves, once the body has named the package. */
const BODIES: Record<string, (flower: string) => string | Uint8Array> = {
  'alpine PUT /:path*': () => publishable('alpine', 'absent'),
  'cargo PUT /api/v1/crates/new': () => publishable('cargo', 'absent'),
  'composer PUT /': () => publishable('composer', 'absent'),
  'composer PUT /:archive*': () => publishable('composer', 'absent'),
  'debian POST /': () => publishable('debian', 'absent'),
  'debian PUT /pool/:suite/:component/upload': () => publishable('debian', 'absent'),
  'huggingface POST /api/repos/create': () => '{"organization":"acme","name":"absent"}',
  'huggingface DELETE /api/repos/delete': () => '{"organization":"acme","name":"absent"}',
  'nuget PUT /:place': () => publishable('nuget', 'absent'),
  'nuget PUT /': () => publishable('nuget', 'absent'),
  'pypi POST /': () => publishable('pypi', 'absent'),
  'pypi POST /legacy': () => publishable('pypi', 'absent'),
  'pypi POST /legacy/': () => publishable('pypi', 'absent'),
  'rpm POST /upload': () => publishable('rpm', 'absent'),
  'rpm PUT /upload': () => publishable('rpm', 'absent'),
  'rubygems POST /api/v1/gems': () => publishable('rubygems', 'absent'),
  'rubygems DELETE /api/v1/gems/yank': () => 'gem_name=absent&version=1.0.0',
  'helm POST /api/charts': () => publishable('helm', 'absent'),
  'helm POST /api/prov': () => provenance({ name: 'absent', version: '1.0.0' }, Buffer.alloc(0)),
}

/** Headers without which a body cannot be read. */
const HEADERS: Record<string, Record<string, string>> = {
  'nuget PUT /:place': { 'content-type': PUSH_TYPE },
  'nuget PUT /': { 'content-type': PUSH_TYPE },
  'pypi POST /': { 'content-type': FORM_TYPE },
  'pypi POST /legacy': { 'content-type': FORM_TYPE },
  'pypi POST /legacy/': { 'content-type': FORM_TYPE },
}

function needOf(name: string): Need {
  const [, method] = name.split(' ')
  return NEEDS[name] ?? (method === 'GET' ? 'read' : method === 'DELETE' ? 'delete' : 'write')
}

function unreachable(name: string): never {
  throw new Error(`The access matrix cannot make a request for ${name}: say in test/access/routes.ts what it takes`)
}
