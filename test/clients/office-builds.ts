/** One private package of each of six formats, and a project that installs them with real clients from the name that all offices share. */
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { publishBody } from '../support/crate.js'
import { moduleZip } from '../support/go-module.js'
import { packed, publishDocument } from '../support/npm-package.js'
import { writeLayout } from '../support/oci-layout.js'
import { FORM_TYPE, uploadForm, wheel } from '../support/python-package.js'
import { ofPython, program } from './client.js'

const [UV, PIP] = [ofPython('uv'), ofPython('pip')]
export const BUILD_CLIENTS = [UV, PIP, ...['npm', 'cargo', 'go', 'mvn', 'skopeo'].map(program)]
export const BUILD_FORMATS = ['npm', 'pypi', 'cargo', 'go', 'maven', 'oci']

const SHARED = 'https://packages.example/repository'
const IMAGE = 'docker://packages.example/oci-local/hello:1'
const HELLO = { name: 'hello-cairn', version: '1.0.0' }
const PARENT = '<groupId>example</groupId><artifactId>hello</artifactId><version>1</version>'

/** Writes the packages into the folder, and returns the lines that publish them from there with $TOKEN. */
export async function writePackages(folder: string): Promise<string> {
  await writeLayout(join(folder, 'layout'), packed(HELLO))
  await writeFiles(folder, {
    npm: JSON.stringify(publishDocument(HELLO)),
    wheel: uploadForm(wheel(HELLO)),
    crate: publishBody({ name: HELLO.name, vers: HELLO.version }),
    module: moduleZip({ module: 'code.example/hello', version: 'v1.0.0' }),
    pom: pom(PARENT),
  })
  return `send() { curl -sS --fail-with-body --oauth2-bearer $TOKEN "$@"; }
    send -T npm -H 'content-type: application/json' ${SHARED}/npm-local/hello-cairn
    send --data-binary @wheel -H 'content-type: ${FORM_TYPE}' ${SHARED}/pypi-local/legacy/
    send -T crate ${SHARED}/cargo-local/api/v1/crates/new
    send -T module ${SHARED}/go-local/code.example/hello/@v/v1.0.0.zip
    send -T pom ${SHARED}/maven-local/example/hello/1/hello-1.pom
    skopeo copy --dest-creds developer:$TOKEN oci:layout ${IMAGE}`
}

/** Writes the project and its clients' settings into a home, and returns the variables that the clients need besides. */
export async function writeProject(home: string, token: string): Promise<Record<string, string>> {
  await writeFiles(home, {
    '.netrc': `machine packages.example login developer password ${token}\n`,
    '.npmrc': `registry=${SHARED}/npm-local/\n//packages.example/:_authToken=${token}\naudit=false\n`,
    'package.json': JSON.stringify({ name: 'app', dependencies: { 'hello-cairn': '1' } }),
    'pyproject.toml': 'project = { name = "app", version = "1", dependencies = ["hello-cairn"] }',
    'Cargo.toml': `package = { name = "app", edition = "2021", version = "1.0.0" }
      lib.path = "lib.rs"
      dependencies.hello-cairn = { version = "1", registry = "cairn" }`,
    'go.mod': 'module app\ngo 1.18\nrequire code.example/hello v1.0.0\n',
    'pom.xml': pom(`<parent>${PARENT}<relativePath/></parent><artifactId>app</artifactId>`),
    'settings.xml': `<settings><localRepository>${home}/maven</localRepository>
      <mirrors><mirror><id>cairn</id><mirrorOf>*</mirrorOf><url>${SHARED}/maven-local</url></mirror></mirrors>
      <servers><server><id>cairn</id><username>developer</username><password>${token}</password></server></servers></settings>`,
  })
  return {
    TOKEN: token,
    UV_DEFAULT_INDEX: `${SHARED}/pypi-local/simple/`,
    UV_PYTHON: '/usr/bin/python3',
    PIP_INDEX_URL: `${SHARED}/pypi-local/simple/`,
    PIP_CONFIG_FILE: '/dev/null',
    CARGO_REGISTRIES_CAIRN_INDEX: `sparse+${SHARED}/cargo-local/`,
    CARGO_REGISTRIES_CAIRN_TOKEN: token,
    CARGO_REGISTRIES_CAIRN_CREDENTIAL_PROVIDER: 'cargo:token',
    GOPROXY: `${SHARED}/go-local`,
    GOSUMDB: 'off',
  }
}

/** The lock files that contain the registry's address, and the commands that make them. */
export const LOCKS = {
  'package-lock.json': 'npm install --package-lock-only',
  'uv.lock': `'${UV.command?.[0]}' lock`,
  'Cargo.lock': 'cargo generate-lockfile',
}

/** Each command fails unless its package has arrived. */
export const INSTALLS = {
  npm: 'npm ci; ls node_modules/hello-cairn',
  uv: `'${UV.command?.[0]}' sync --locked; .venv/bin/python -c 'import hello_cairn'`,
  pip: `'${PIP.command?.[0]}' download hello-cairn`,
  cargo: 'cargo fetch --locked; ls .cargo/registry/cache/*/hello-cairn-1.0.0.crate',
  go: 'go mod download code.example/hello',
  maven: 'mvn -B -s settings.xml validate',
  skopeo: `skopeo copy --src-creds developer:$TOKEN ${IMAGE} dir:pulled`,
}

function pom(content: string): string {
  return `<project><modelVersion>4.0.0</modelVersion>${content}<packaging>pom</packaging></project>`
}

async function writeFiles(folder: string, files: Record<string, string | Buffer>): Promise<void> {
  for (const [name, content] of Object.entries(files)) await writeFile(join(folder, name), content)
}
