/** Lock files, read as their names say. */
import assert from 'node:assert/strict'
import { formats } from '../../formats/index.js'
import { readersFor } from '../../protocol/format/lock-file.js'
import { type FuzzTarget, ofText } from './target.js'

const SUM = 'ab'.repeat(32)
const BASE64 = `${'A'.repeat(86)}==`
const TARBALL = 'https://upstream.test/@a/leaf/-/leaf-1.0.0.tgz'
const NPM = {
  version: '1.0.0',
  resolved: TARBALL,
  integrity: `sha512-${BASE64}`,
  os: ['linux'],
  cpu: ['!arm'],
  optional: true,
}

function lockFile(format: string, name: string, ...samples: (string | object)[]): FuzzTarget {
  const [file] = readersFor(formats.find((one) => one.name === format)?.lock ?? assert.fail(format), name)
  const texts = samples.map((one) => (typeof one === 'string' ? one : JSON.stringify(one)))
  return ofText(
    name,
    (text) => (file ?? assert.fail(name)).read(text, { os: 'linux', architecture: 'amd64' }),
    ...texts,
  )
}

export const LOCK_FILES: FuzzTarget[] = [
  lockFile(
    'npm',
    'package-lock.json',
    {
      lockfileVersion: 3,
      packages: { '': { name: 'app' }, 'node_modules/@a/leaf': NPM, 'node_modules/b': { link: true } },
    },
    { lockfileVersion: 1, dependencies: { '@a/leaf': { ...NPM, dependencies: { b: { version: 'npm:c@1.0.0' } } } } },
  ),
  lockFile(
    'npm',
    'yarn.lock',
    `# yarn lockfile v1\n\n"@a/leaf@^1", "@a/leaf@1":\n  version "1.0.0"\n  resolved "${TARBALL}#${SUM.slice(24)}"\n  integrity sha512-${BASE64}\n`,
    `__metadata:\n  version: 8\n\n"leaf@npm:^1":\n  version: 1.0.0\n  resolution: "leaf@npm:1.0.0"\n  conditions: os=linux & cpu=x64\n`,
  ),
  lockFile(
    'npm',
    'pnpm-lock.yaml',
    `lockfileVersion: '9.0'\npackages:\n  '@a/leaf@1.0.0(b@2.0.0)':\n    resolution: {integrity: sha512-${BASE64}, tarball: ${TARBALL}}\n    os: [linux]\n`,
  ),
  lockFile(
    'pypi',
    'requirements.txt',
    `-r other.txt\n--no-index\nleaf[a]==1.0 ; os_name == "posix" \\\n  --hash=sha256:${SUM} # why\nmoss>=2\nfern @ https://upstream.test/f.whl\n`,
  ),
  lockFile(
    'pypi',
    'uv.lock',
    `version = 1\n[[package]]\nname = "leaf"\nversion = "1.0"\nsource = { registry = "https://upstream.test" }\nwheels = [{ url = "https://upstream.test/leaf-1.0-py3-none-any.whl", hash = "sha256:${SUM}" }]\n`,
  ),
  lockFile(
    'pypi',
    'pylock.toml',
    `lock-version = "1.0"\n[[packages]]\nname = "leaf"\nversion = "1.0"\nsdist = { name = "leaf-1.0.tar.gz", hashes = { sha256 = "${SUM}" } }\n`,
  ),
  lockFile('alpine', 'apko.lock.json', {
    contents: {
      packages: [{ name: 'leaf', version: '1-r0', url: 'https://upstream.test/x86_64/leaf-1-r0.apk', checksum: 'Q1' }],
    },
  }),
  lockFile(
    'cargo',
    'Cargo.lock',
    `version = 4\n[[package]]\nname = "leaf"\nversion = "1.0.0"\nsource = "sparse+https://upstream.test/"\nchecksum = "${SUM}"\n`,
  ),
  lockFile(
    'gitlfs',
    'lfs-files.json',
    JSON.stringify({ folder: 'game', files: [{ name: 'a.bin', size: 1, oid: 'ab'.repeat(32) }] }),
  ),
  lockFile(
    'go',
    'go.sum',
    `example.test/leaf v1.0.0 h1:${'A'.repeat(43)}=\nexample.test/leaf v1.0.0/go.mod h1:${'A'.repeat(43)}=\n`,
  ),
  lockFile('conan', 'conan.lock', {
    version: '0.5',
    requires: [`leaf/1.0@corp/stable#${SUM.slice(32)}%1700000000.5`],
    build_requires: ['moss/2'],
  }),
  lockFile('conda', 'explicit.txt', `@EXPLICIT\nhttps://upstream.test/noarch/leaf-1-0.conda#${SUM}\n`),
  lockFile(
    'conda',
    'pixi.lock',
    `packages:\n- conda: https://upstream.test/noarch/leaf-1-0.conda\n  sha256: ${SUM}\n- pypi: ./a\n`,
  ),
  lockFile(
    'helm',
    'Chart.lock',
    'dependencies:\n- name: leaf\n  repository: https://upstream.test\n  version: 1.0.0\n',
  ),
  lockFile('maven', 'gradle.lockfile', '# locked\ng:a:1.0=compileClasspath\nempty=\n'),
  lockFile(
    'maven',
    'verification-metadata.xml',
    `<verification-metadata><components><component group="g" name="a" version="1"><artifact name="a-1.jar"><sha256 value="${SUM}"><also-trust value="${SUM}"/></sha256></artifact></component></components></verification-metadata>`,
  ),
  lockFile('nuget', 'packages.lock.json', {
    version: 1,
    dependencies: {
      'net8.0': { Leaf: { type: 'Direct', resolved: '1.0.0', contentHash: BASE64 }, App: { type: 'Project' } },
    },
  }),
  lockFile('composer', 'composer.lock', {
    packages: [{ name: 'a/leaf', version: 'v1.0', dist: { type: 'zip', reference: SUM, shasum: '' } }],
    'packages-dev': [],
  }),
  lockFile('huggingface', 'models.txt', 'acme/leaf@v1 *.json # why\ndatasets/acme/moss\n'),
  lockFile('oci', 'images.txt', `upstream.test/a/leaf:1.0@sha256:${SUM} # why\nmoss\n`),
  lockFile(
    'rubygems',
    'Gemfile.lock',
    `GEM\n  remote: https://upstream.test/\n  specs:\n    leaf (1.0-x86_64-linux)\n      moss (>= 1)\n\nDEPENDENCIES\n  leaf\n\nCHECKSUMS\n  leaf (1.0-x86_64-linux) sha256=${SUM}\n`,
  ),
  lockFile(
    'terraform',
    '.terraform.lock.hcl',
    `# why\nprovider "upstream.test/a/leaf" {\n  version = "1.0.0"\n  hashes = [\n    "zh:${SUM}",\n  ]\n}\n`,
  ),
]
