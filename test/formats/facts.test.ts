/** What versions say about themselves, in every format: published as clients do it, and read from the record. */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { formats } from '../../formats/index.js'
import { digestOf } from '../access/flowers.js'
import { apkOf } from '../support/apk-package.js'
import { chart } from '../support/chart.js'
import { composerZip } from '../support/composer-package.js'
import { conanRecipe } from '../support/conan-package.js'
import { condaOf } from '../support/conda-package.js'
import { publishBody } from '../support/crate.js'
import { debOf } from '../support/debian-package.js'
import { gemOf } from '../support/gem.js'
import { moduleUrl, moduleZip } from '../support/go-module.js'
import { lfsPath } from '../support/lfs-object.js'
import { MemoryFleet, type Send } from '../support/memory-fleet.js'
import { type GetJson, restOver } from '../support/memory-rest.js'
import { publishDocument } from '../support/npm-package.js'
import { PUSH_TYPE, packageOf, pushForm } from '../support/nuget-package.js'
import { FORM_TYPE, metadataOf, uploadForm, wheel } from '../support/python-package.js'
import { rpmPackage } from '../support/rpm-package.js'
import { providerPath, providerZip } from '../support/terraform.js'

type Part = [method: string, path: string, body: string | Uint8Array, headers?: Record<string, string>]
interface Case {
  publish: Part[]
  package: string
  /** Absent if Cairn chooses it. */
  version?: string
  /** The fields that are compared. */
  facts: Record<string, unknown>
}

const CONFIG = JSON.stringify({
  os: 'linux',
  architecture: 'arm64',
  variant: 'v8',
  config: { Labels: { 'org.opencontainers.image.licenses': 'MIT' } },
})
const LAYER = 'a layer'
const described = (mediaType: string, text: string) => ({ mediaType, digest: digestOf(text), size: text.length })
const IMAGE = JSON.stringify({
  schemaVersion: 2,
  mediaType: 'application/vnd.oci.image.manifest.v1+json',
  config: described('application/vnd.oci.image.config.v1+json', CONFIG),
  layers: [described('application/vnd.oci.image.layer.v1.tar', LAYER)],
  annotations: { 'org.opencontainers.image.source': 'https://code.test/team/image' },
})
const POM = `<project><parent><groupId>org.acme</groupId><artifactId>all</artifactId><version>3</version></parent>
  <artifactId>tool</artifactId><version>1.0</version><description>A
  tool</description><url>https://acme.test/tool</url>
  <properties><guava.version>33.0</guava.version></properties>
  <licenses><license><name>Apache-2.0</name></license></licenses>
  <scm><connection>scm:git:git://code.test/acme/tool.git</connection></scm>
  <dependencies>
    <dependency><groupId>com.google.guava</groupId><artifactId>guava</artifactId><version>\${guava.version}</version></dependency>
    <dependency><groupId>\${project.groupId}</groupId><artifactId>base</artifactId><version>\${managed}</version></dependency>
    <dependency><groupId>junit</groupId><artifactId>junit</artifactId><version>4</version><scope>test</scope></dependency>
  </dependencies></project>`

const CASES: Record<string, Case> = {
  npm: {
    publish: [
      [
        'PUT',
        '/tool',
        JSON.stringify(
          publishDocument({
            name: 'tool',
            version: '1.0.0',
            description: 'A tool',
            license: 'MIT',
            author: 'Ann <ann@acme.test>',
            repository: { type: 'git', url: 'git+ssh://git@code.test/acme/tool.git' },
            bugs: { url: 'https://code.test/acme/tool/issues' },
            dependencies: { base: '^1.0.0' },
            optionalDependencies: { fast: '2' },
            devDependencies: { tester: '3' },
            os: ['linux', 'darwin'],
            cpu: ['x64'],
          }),
        ),
        { 'content-type': 'application/json' },
      ],
    ],
    package: 'tool',
    version: '1.0.0',
    facts: {
      description: 'A tool',
      licence: 'MIT',
      authors: ['Ann <ann@acme.test>'],
      links: {
        homepage: null,
        source: 'https://code.test/acme/tool',
        issues: 'https://code.test/acme/tool/issues',
        documentation: null,
      },
      dependencies: [
        { name: 'base', range: '^1.0.0', kind: 'runtime' },
        { name: 'fast', range: '2', kind: 'optional' },
        { name: 'tester', range: '3', kind: 'development' },
      ],
      platforms: ['linux/x64', 'darwin/x64'],
      readme: '# tool',
    },
  },
  pypi: {
    publish: [
      [
        'POST',
        '/legacy/',
        uploadForm(
          wheel(
            { name: 'Tool', version: '1.0' },
            {
              metadata: metadataOf({
                name: 'Tool',
                version: '1.0',
                summary: 'A tool',
                requires: ['requests[socks] (>=2.0,<3)', 'Py_Socks>=1; extra == "net"'],
              }).replace('Project-URL', 'License-Expression: MIT\nKeywords: cli,fast\nProject-URL'),
            },
          ),
        ),
        { 'content-type': FORM_TYPE },
      ],
    ],
    package: 'tool',
    version: '1.0',
    facts: {
      description: 'A tool',
      licence: 'MIT',
      keywords: ['cli', 'fast'],
      links: { homepage: 'https://example.test/home', source: null, issues: null, documentation: null },
      dependencies: [
        { name: 'requests', range: '>=2.0,<3', kind: 'runtime' },
        { name: 'py-socks', range: '>=1', kind: 'optional' },
      ],
    },
  },
  huggingface: {
    publish: [['PUT', '/acme/tool/resolve/main/README.md', '---\nlicense: mit\ntags:\n- small\n---\n# A tool\n']],
    package: 'acme/tool',
    facts: { licence: 'mit', keywords: ['small'], readme: '# A tool' },
  },
  maven: {
    publish: [
      ['PUT', '/org/acme/tool/1.0/tool-1.0.jar', 'a jar'],
      ['PUT', '/org/acme/tool/1.0/tool-1.0.pom', POM],
    ],
    package: 'org.acme:tool',
    version: '1.0',
    facts: {
      description: 'A tool',
      licence: 'Apache-2.0',
      links: {
        homepage: 'https://acme.test/tool',
        source: 'https://code.test/acme/tool',
        issues: null,
        documentation: null,
      },
      dependencies: [
        { name: 'com.google.guava:guava', range: '33.0', kind: 'runtime' },
        { name: 'org.acme:base', range: '', kind: 'runtime' },
        { name: 'junit:junit', range: '4', kind: 'development' },
      ],
    },
  },
  oci: {
    publish: [
      ['POST', `/v2/team/tool/blobs/uploads/?digest=${digestOf(CONFIG)}`, CONFIG],
      ['POST', `/v2/team/tool/blobs/uploads/?digest=${digestOf(LAYER)}`, LAYER],
      ['PUT', '/v2/team/tool/manifests/1.0', IMAGE, { 'content-type': 'application/vnd.oci.image.manifest.v1+json' }],
    ],
    package: 'team/tool',
    version: '1.0',
    facts: {
      licence: 'MIT',
      links: { homepage: null, source: 'https://code.test/team/image', issues: null, documentation: null },
      platforms: ['linux/arm64/v8'],
      layers: [{ digest: digestOf(LAYER), size: LAYER.length, media_type: 'application/vnd.oci.image.layer.v1.tar' }],
    },
  },
  go: {
    publish: [
      [
        'PUT',
        moduleUrl('code.test/acme/tool', 'v1.0.0.zip'),
        moduleZip({
          module: 'code.test/acme/tool',
          version: 'v1.0.0',
          goMod: 'module code.test/acme/tool\n\ngo 1.18\n\nrequire (\n\tcode.test/acme/base v1.2.3 // indirect\n)\n',
        }),
      ],
    ],
    package: 'code.test/acme/tool',
    version: 'v1.0.0',
    facts: { dependencies: [{ name: 'code.test/acme/base', range: 'v1.2.3', kind: 'runtime' }] },
  },
  alpine: {
    publish: [['PUT', '/edge/main', apkOf({ name: 'tool', lines: ['depend = moss>=1.2', 'depend = !rival'] })]],
    package: 'tool',
    version: '1.0-r0',
    facts: {
      description: 'Made by a test',
      licence: 'MIT',
      platforms: ['x86_64'],
      dependencies: [{ name: 'moss', range: '>=1.2', kind: 'runtime' }],
    },
  },
  cargo: {
    publish: [
      [
        'PUT',
        '/api/v1/crates/new',
        publishBody({
          name: 'tool',
          vers: '1.0.0',
          description: 'A tool',
          license: 'MIT',
          repository: 'https://code.test/acme/tool',
          deps: [
            {
              name: 'My_Base',
              version_req: '^1',
              features: [],
              optional: false,
              default_features: true,
              target: null,
              kind: 'normal',
              registry: null,
              explicit_name_in_toml: 'base',
            },
          ],
        }),
      ],
    ],
    package: 'tool',
    version: '1.0.0',
    facts: {
      description: 'A tool',
      licence: 'MIT',
      dependencies: [{ name: 'my-base', range: '^1', kind: 'runtime' }],
    },
  },
  gitlfs: {
    publish: [
      ['PUT', `/${lfsPath('a tool')}`, 'a tool'],
      ['POST', '/locks', '{"path":"tool.bin"}'],
    ],
    package: lfsPath('a tool'),
    version: '',
    facts: { description: null, dependencies: [] },
  },
  generic: {
    publish: [['PUT', '/folder/tool.bin', 'a tool']],
    package: 'folder/tool.bin',
    version: '',
    facts: { description: null, dependencies: [] },
  },
  composer: {
    publish: [
      [
        'PUT',
        '/?version=v1.0',
        composerZip({
          name: 'acme/tool',
          license: ['MIT', 'ISC'],
          abandoned: 'acme/kit',
          require: { php: '^8', 'acme/log': '^1.2' },
        }),
      ],
    ],
    package: 'acme/tool',
    version: '1.0.0',
    facts: {
      licence: 'MIT OR ISC',
      deprecated: 'Use acme/kit instead',
      dependencies: [{ name: 'acme/log', range: '^1.2', kind: 'runtime' }],
    },
  },
  conan: {
    publish: conanRecipe(
      'tool/1.0/_/_',
      `    name = "tool"
    license = ("MIT", "Apache-2.0")
    description = ("A tool "
                   "for work")
    url = 'https://code.test/acme/recipes'
    def requirements(self):
        self.requires("zlib/1.3.1")
        self.requires("openssl/[>=3 <4]")
    def build_requirements(self):
        self.tool_requires("cmake/3.27.1")
`,
    ).files.map((file): Part => ['PUT', `/v2/conans/tool/1.0/_/_/revisions/REVISION/files/${file.name}`, file.bytes]),
    package: 'tool',
    version: '1.0',
    facts: {
      description: 'A tool for work',
      licence: 'MIT OR Apache-2.0',
      dependencies: [
        { name: 'zlib', range: '1.3.1', kind: 'runtime' },
        { name: 'openssl', range: '>=3 <4', kind: 'runtime' },
        { name: 'cmake', range: '3.27.1', kind: 'build' },
      ],
    },
  },
  conda: {
    publish: ['3.11', '3.12'].map((python) => {
      const index = { license: 'MIT', depends: ['__glibc >=2.17', `python_abi ${python}.* *_cp`, 'zlib'] }
      const { path, bytes } = condaOf({
        name: 'tool',
        build: python,
        subdir: 'linux-64',
        index,
        about: { summary: 'A tool' },
      })
      return ['PUT', `/${path}`, bytes]
    }),
    package: 'tool',
    version: '1.0.0',
    facts: {
      description: 'A tool',
      licence: 'MIT',
      platforms: ['linux-64'],
      dependencies: [
        { name: 'python_abi', range: '3.11.*|3.12.*', kind: 'runtime' },
        { name: 'zlib', range: '', kind: 'runtime' },
      ],
    },
  },
  debian: {
    publish: [
      [
        'PUT',
        '/pool/stable/main/upload',
        debOf({
          package: 'tool',
          version: '1:1.0-2',
          more: ' It works.\n .\n Well.\nDepends: libc6 (>= 2.36), python3:any | python, adduser\nHomepage: https://acme.test\nSection: utils\n',
        }),
      ],
    ],
    package: 'tool',
    version: '1:1.0-2',
    facts: {
      description: 'a package',
      keywords: ['utils'],
      authors: ['A <a@example.test>'],
      dependencies: [
        { name: 'libc6', range: '>= 2.36', kind: 'runtime' },
        { name: 'python3', range: '', kind: 'runtime' },
        { name: 'python', range: '', kind: 'optional' },
        { name: 'adduser', range: '', kind: 'runtime' },
      ],
      platforms: ['amd64'],
      readme: 'It works.\n\nWell.',
    },
  },
  helm: {
    publish: [
      [
        'POST',
        '/api/charts',
        chart({
          name: 'tool',
          version: '1.0.0',
          more: 'description: A tool\nkeywords: [web]\nmaintainers:\n- name: Ann\n  email: ann@acme.test\ndependencies:\n- name: redis\n  version: 1.x\n  repository: https://charts.test/\nannotations:\n  artifacthub.io/license: MIT\n',
        }),
      ],
    ],
    package: 'tool',
    version: '1.0.0',
    facts: {
      description: 'A tool',
      licence: 'MIT',
      keywords: ['web'],
      authors: ['Ann <ann@acme.test>'],
      dependencies: [{ name: 'redis', range: '1.x', kind: 'runtime' }],
    },
  },
  nuget: {
    publish: [
      [
        'PUT',
        '/v3/publish/',
        pushForm(
          packageOf({
            id: 'Acme.Tool',
            version: '1.0.0',
            description: 'A tool',
            tags: 'cli fast',
            dependencies: { 'Acme.Base': '[1.0,2.0)' },
            more: '<license type="expression">MIT</license><projectUrl>https://acme.test/</projectUrl>',
          }),
        ),
        { 'content-type': PUSH_TYPE },
      ],
    ],
    package: 'Acme.Tool',
    version: '1.0.0',
    facts: {
      description: 'A tool',
      licence: 'MIT',
      keywords: ['cli', 'fast'],
      dependencies: [{ name: 'acme.base', range: '[1.0.0, 2.0.0)', kind: 'runtime' }],
    },
  },
  rpm: {
    publish: [
      ['PUT', '/Packages/tool-1.0-1.x86_64.rpm', rpmPackage({ name: 'tool', arch: 'x86_64', summary: 'A tool' })],
    ],
    package: 'tool',
    version: '1.0-1.x86_64',
    facts: { description: 'A tool', licence: 'MIT', platforms: ['x86_64'], readme: 'Made by a test' },
  },
  rubygems: {
    publish: [
      [
        'POST',
        '/api/v1/gems',
        gemOf({
          name: 'tool',
          version: '1.0.0',
          summary: 'A tool',
          licenses: ['MIT', 'Ruby'],
          dependencies: [['rack', '~> 2.0', '>= 2.0.1'], ['thor']],
        }),
      ],
    ],
    package: 'tool',
    version: '1.0.0',
    facts: {
      licence: 'MIT OR Ruby',
      authors: ['Ann'],
      dependencies: [
        { name: 'rack', range: '>= 2.0.1, ~> 2.0', kind: 'runtime' },
        { name: 'thor', range: '', kind: 'runtime' },
      ],
    },
  },
  terraform: {
    publish: [['PUT', providerPath('acme/tool', '1.0.0', 'linux_arm64'), providerZip('acme/tool')]],
    package: 'acme/tool',
    version: '1.0.0',
    facts: { keywords: ['provider'], platforms: ['linux/arm64'] },
  },
}

describe('facts about versions', () => {
  let fleet: MemoryFleet
  let get: GetJson
  let send: Send
  before(async () => {
    fleet = await MemoryFleet.open()
    get = restOver(fleet)
    send = fleet.client('primary', `Bearer ${await fleet.token('ann')}`)
  })
  after(() => fleet.close())

  for (const { name } of formats)
    it(`${name}: a published version tells what its publisher wrote`, async () => {
      const wanted = CASES[name]
      assert.ok(wanted, `there is a case for ${name}`)
      await fleet.repository(name, name)
      const revision = conanRecipe('tool/1.0/_/_').revision
      for (const [method, path, body, headers = {}] of wanted.publish) {
        const reply = await send(`/repository/${name}${path.replace('REVISION', revision)}`, { method, body, headers })
        assert.ok(reply.ok, `${path}: ${reply.status} ${reply.ok ? '' : await reply.text()}`)
      }
      const query = new URLSearchParams({ package: wanted.package, ...(wanted.version && { version: wanted.version }) })
      const found = await get(`/repositories/${name}/version?${query}`)
      const facts = Object.fromEntries(Object.keys(wanted.facts).map((field) => [field, found.facts[field]]))
      assert.deepEqual(facts, wanted.facts)
      assert.ok(found.files.length > 0, 'the version has files')
      const listed = await get(`/repositories/${name}/packages`)
      assert.equal(listed.items.length, 1, JSON.stringify(listed.items))
      assert.equal(listed.items[0].version, wanted.version ?? found.id)
    })

  it('every format reads facts from malformed entries without throwing', () => {
    const odd = ['', 'null', '[]', '1', '{', '"text"', '{"about":5,"files":[],"chart":[],"artifacts":{"a":1}}']
    const nested =
      '{"about":{"dependencies":[null,{"name":1}],"links":{"homepage":{}},"layers":[[]]},"deps":[3],"dependencies":{"a":{}}}'
    const more =
      '{"dependencyGroups":[{"dependencies":"x"}],"tags":{},"line":"1 a|","licenses":[{}],"dist":7,"chart":{"maintainers":[1]}}'
    for (const format of formats)
      for (const meta of [...odd, nested, more]) {
        const version = { package: 'a', version: '1', files: [], meta, publishedAt: '' }
        assert.doesNotThrow(() => format.facts?.(version, { meta }), `${format.name}: ${meta}`)
      }
  })

  it('a link that a browser would run is left out', async () => {
    await fleet.repository('links', 'npm')
    const body = JSON.stringify(
      publishDocument({
        name: 'evil',
        version: '1.0.0',
        homepage: 'javascript:alert(1)',
        repository: 'data:text/html,x',
      }),
    )
    await send('/repository/links/evil', { method: 'PUT', body, headers: { 'content-type': 'application/json' } })
    const { facts } = await get('/repositories/links/version?package=evil')
    assert.deepEqual(facts.links, { homepage: null, source: null, issues: null, documentation: null })
  })
})
