/**
 * R's source packages in the layout of CRAN, for `install.packages`. Load it with CAIRN_FORMATS=deploy/formats/cran.js.
 *
 * A package is published by a PUT to src/contrib/NAME_VERSION.tar.gz. The index PACKAGES is made from the packages' DESCRIPTION files and
 * lists every version, so that R takes the newest one that it can run. Binary packages and remote repositories are left out.
 */
import {
  ANY_PACKAGE,
  empty,
  factsOf,
  fieldsIn,
  linksOf,
  RegistryError,
  read,
  sendWhole,
  shell,
  textOr,
  watchTgz,
  write,
} from 'cairn/format'

const FOLDER = 'src/contrib/'
const LISTS = [`${FOLDER}PACKAGES`, `${FOLDER}PACKAGES.gz`]
const VERSION = /^\d+(?:[.-]\d+)*$/
const FILE_NAME = /^([A-Za-z][A-Za-z\d.]*[A-Za-z\d])_(\d+(?:[.-]\d+)+)\.tar\.gz$/
const PACKAGE_BYTES = 1024 ** 3
const DESCRIPTION_BYTES = 64 * 1024

/** @type {Record<string, import('cairn/format').VersionDependencyKind>} */
const DEPENDENCY_FIELDS = { Depends: 'runtime', Imports: 'runtime', LinkingTo: 'build', Suggests: 'optional' }
/** The fields of DESCRIPTION that R reads in the index. */
const INDEX_FIELDS = [
  'Package',
  'Version',
  'Priority',
  ...Object.keys(DEPENDENCY_FIELDS),
  'Enhances',
  'License',
  'OS_type',
  'NeedsCompilation',
]
const RECORDED_FIELDS = [...INDEX_FIELDS, 'Title', 'Description', 'Maintainer', 'URL', 'BugReports']

/** Rights and leases are about the name of a package, and the paths of its files begin with it. */
const OF_PACKAGE = { subject: ({ file = '' }) => nameIn(file) }

/** @type {import('cairn/format').Format} */
export const cran = {
  name: 'cran',
  title: 'R',
  sign: { letters: 'R', colour: '#1f5aa6' },
  hashes: ['md5'],
  routes: [
    read('/src/contrib/:file', sendIndex, { whole: true, params: { file: /PACKAGES(?:\.gz)?/ } }),
    read('/src/contrib/:file', sendPackage, OF_PACKAGE),
    write('PUT', '/src/contrib/:file', publish, OF_PACKAGE),
    // renv and remotes look here for a version that is not the newest.
    read('/src/contrib/Archive/:name/:file', sendPackage, OF_PACKAGE),
  ],
  grammar: {
    compare: compareVersions,
    licence: (meta) => textOr(fieldsIn(meta).License),
  },
  facts,
  indexSets: {
    lists: () => LISTS,
    setOf: () => FOLDER,
    entries: (versions) => LISTS.flatMap((list) => versions.map((version) => ({ list, content: entryOf(version) }))),
    files: (lists) => lists.map(({ path, blob }) => ({ path, content: blob })),
  },
  bareFiles: {
    endings: ['.tar.gz'],
    async *requests(file) {
      yield sendWhole('PUT', `/${FOLDER}${encodeURIComponent(file.name)}`, file)
    },
  },
  packageClients: ({ base, token, authorized, package: { name } = ANY_PACKAGE }) => [
    {
      name: 'R',
      settings: [{ file: { name: '~/.Rprofile' }, value: `options(repos = "${authorized(base)}")` }],
      install: shell(`Rscript -e 'install.packages("${name}")'`),
      publish: shell(`curl --fail-with-body -H "Authorization: Bearer ${token}" -T NAME_1.0.tar.gz ${base}/${FOLDER}`),
    },
  ],
}

/** @param {import('cairn/format').RouteCall<{ file: string }>} call */
async function publish(call) {
  const { file } = call.params
  const [, name, version] = FILE_NAME.exec(file) ?? []
  if (name === undefined || version === undefined)
    throw new RegistryError('invalid', `"${file}" is not named NAME_VERSION.tar.gz, as R CMD build names a package`)

  const target = call.target()
  const { blob, fields } = await receive(call.request, target, name)
  if (fields.Package !== name || fields.Version !== version)
    throw new RegistryError('invalid', `The DESCRIPTION in ${file} is not that of ${name} ${version}`)
  if (fields.Built !== undefined)
    throw new RegistryError('invalid', `${file} is a binary package, not a source package`)

  const path = `${name}/${file}`
  if ((await call.repository.file(path))?.digest === blob.digest) return empty(200)
  const meta = JSON.stringify(fields, RECORDED_FIELDS)
  const manifest = { package: name, version, files: [{ ...blob, path }], meta, publishedAt: target.now() }
  await target.commit([{ kind: 'publish', manifest }], call.principal)
  await call.indexed()
  return empty(201)
}

/**
 * Stores the package, and reads its DESCRIPTION while the bytes pass.
 *
 * @param {import('cairn/format').HttpRequest} request
 * @param {import('cairn/format').PublishTarget} target
 * @param {string} name
 */
async function receive({ body, signal }, target, name) {
  const path = `${name}/DESCRIPTION`
  /** @type {Record<string, string> | undefined} */
  let fields
  const checked = watchTgz(body, {
    file: (file) => (file.path === path ? DESCRIPTION_BYTES : undefined),
    content(file, bytes) {
      if (file.size > DESCRIPTION_BYTES) throw new RegistryError('invalid', `${path} is larger than 64 KiB`)
      fields = parseDescription(bytes)
    },
  })
  const blob = await target.receive(checked, { limit: PACKAGE_BYTES, hashes: cran.hashes, signal })
  if (!fields) throw new RegistryError('invalid', `The package has no file ${path}`)
  return { blob, fields }
}

/** @param {import('cairn/format').RouteCall<{ file: string }>} call */
async function sendIndex(call) {
  const reply = await call.send(FOLDER + call.params.file)
  if (!reply) throw new RegistryError('missing', 'The index has not been built yet')
  return reply
}

/** @param {import('cairn/format').RouteCall<{ file: string }>} call */
async function sendPackage(call) {
  const { file } = call.params
  const reply = await call.send(`${nameIn(file)}/${file}`)
  if (!reply) throw new RegistryError('missing', `There is no package ${file}`)
  return reply
}

/** @param {string} file */
function nameIn(file) {
  return file.split('_')[0] ?? file
}

/**
 * Each value becomes one line, so that no package can add an entry of its own to the index.
 *
 * @param {Buffer} bytes
 */
function parseDescription(bytes) {
  const isLatin1 = /^Encoding:\s*latin1\s*$/m.test(bytes.toString('latin1'))
  const text = bytes.toString(isLatin1 ? 'latin1' : 'utf8').trim()
  const fields = text.split(/\r?\n(?![ \t])/).map((field) => {
    const [, key, value] = /^([^\s:]+):(.*)$/s.exec(field) ?? []
    if (key === undefined || value === undefined)
      throw new RegistryError('invalid', 'DESCRIPTION has a line that neither begins nor continues a field')
    return [key, value.replace(/[\s\p{Cc}]+/gu, ' ').trim()]
  })
  return Object.fromEntries(fields)
}

/** @param {import('cairn/format').Manifest} version */
function entryOf({ meta, files: [file] }) {
  const fields = fieldsIn(meta)
  const lines = INDEX_FIELDS.filter((key) => fields[key]).map((key) => `${key}: ${fields[key]}\n`)
  if (file && 'hashes' in file) lines.push(`MD5sum: ${file.hashes.md5}\n`)
  return `${lines.join('')}\n`
}

/** @param {import('cairn/format').Manifest} version */
function facts({ meta }) {
  const fields = fieldsIn(meta)
  const maintainer = textOr(fields.Maintainer)
  const dependencies = Object.entries(DEPENDENCY_FIELDS).flatMap(([key, kind]) =>
    [...String(fields[key] ?? '').matchAll(/([\w.]+) ?(?:\(([^()]*)\))?/g)]
      .map(([, name = '', range = '']) => ({ name, range, kind }))
      .filter(({ name }) => name !== 'R'),
  )
  return factsOf({
    description: textOr(fields.Title),
    readme: textOr(fields.Description),
    licence: textOr(fields.License),
    authors: maintainer === undefined ? [] : [maintainer],
    links: linksOf({ homepage: textOr(fields.URL)?.split(/[, ]/)[0], issues: fields.BugReports }),
    dependencies,
  })
}

/**
 * @param {string} a
 * @param {string} b
 */
function compareVersions(a, b) {
  if (!VERSION.test(a) || !VERSION.test(b)) return undefined
  const [left, right] = [a.split(/[.-]/), b.split(/[.-]/)]
  for (let place = 0; place < Math.max(left.length, right.length); place++) {
    const difference = Number(left[place] ?? 0) - Number(right[place] ?? 0)
    if (difference !== 0) return difference
  }
  return 0
}
