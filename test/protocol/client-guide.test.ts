import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { it } from 'node:test'
import { formats } from '../../formats/index.js'
import { TOKEN } from '../../protocol/format/client-guide.js'
import { guidesOf } from '../../protocol/format/client-lines.js'
import type { Format } from '../../protocol/format/format.js'
import { installsOf, snippetText, stepsOf } from '../../protocol/format/guide-text.js'
import { command } from '../../protocol/runtime/shell-command.js'

const ODD = ['plain@1.0', '~/x', '-rf', 'a b', "it's", '$(id)', '`id`', 'a;id', '"', '\\', '*', '!1', 'a\nb', '#x', 'ü']
const BASE = 'https://cairn.example/repository/key'
const TARGET = { base: BASE, key: 'key', user: 'ann', isPublic: true }
const VERSION = { name: 'group:part', version: '1.0', tags: [], files: ['a/file 1.0'] }

/** Programs read these lines, which the first version printed, to learn how a client is used. */
const FIRST_LINES: Record<string, string[]> = {
  cargo: [
    '[registry]',
    'global-credential-providers = ["cargo:token"]',
    '[registries.key]',
    `index = "sparse+${BASE}/"`,
    'cargo login --registry key',
    'cargo publish --registry key',
    'cargo add your-crate --registry key',
  ],
  generic: [
    `curl -u USER:TOKEN -T file.bin ${BASE}/folder/file.bin`,
    `curl -O ${BASE}/folder/file.bin`,
    `curl ${BASE}/folder/`,
  ],
  go: [
    `go env -w GOPROXY=${BASE},$(go env GOPROXY)`,
    'go env -w GONOSUMDB=example.com',
    'go get example.com/your/module@v1.0.0',
    'archive -o module.zip --prefix=example.com/your/module@v1.0.0/ v1.0.0',
    `curl -u USER:TOKEN -T module.zip ${BASE}/example.com/your/module/@v/v1.0.0.zip`,
  ],
  maven: [
    '<server><id>key</id><username>YOU</username><password>YOUR-TOKEN</password></server>',
    `<repository><id>key</id><url>${BASE}</url></repository>`,
    `mvn deploy -DaltDeploymentRepository=key::default::${BASE}`,
    `maven { url = uri("${BASE}") }`,
  ],
  npm: [
    `npm config set registry ${BASE}/`,
    'npm config set //cairn.example/repository/key/:_authToken YOUR-TOKEN',
    'npm publish',
    'npm install your-package',
  ],
  oci: [
    'docker login cairn.example',
    'docker tag image:latest cairn.example/key/image:latest',
    'docker push cairn.example/key/image:latest',
    'skopeo copy docker://cairn.example/key/image:latest oci:image',
  ],
  pypi: [
    `twine upload --repository-url ${BASE}/legacy/ -u __token__ -p YOUR-TOKEN dist/*`,
    `uv publish --publish-url ${BASE}/legacy/ --token YOUR-TOKEN`,
    `pip install --index-url ${BASE}/simple/ your-package`,
    `uv pip install --default-index ${BASE}/simple/ your-package`,
  ],
}

it('install commands quote package names, so that a shell never interprets them', () => {
  for (const name of ODD)
    assert.equal(execFileSync('sh', ['-c', command`printf %s. ${name}`], { encoding: 'utf8' }), `${name}.`)
})

it('every format says how its clients install a version, from the address that the reader uses', () => {
  for (const format of formats) {
    const commands = installsOf(format, { ...TARGET, package: VERSION })
    assert.ok(commands.length > 0, format.name)
    for (const { client, text } of commands)
      assert.ok(text.includes('cairn.example') || client === 'cairn', `${format.name}, ${client}: ${text}`)
  }
})

it('snippets contain the lines that the first version printed', () => {
  const missing = Object.entries(FIRST_LINES).flatMap(([name, lines]) => {
    const snippet = snippetText(formats.find((format) => format.name === name) as Format, TARGET)
    return lines.filter((line) => !snippet.includes(line)).map((line) => `${name}: ${line}`)
  })
  assert.deepEqual(missing, [])
})

it('every client that needs a token says how it gets one in CI, and lines for CI contain no token', () => {
  for (const format of formats)
    for (const guide of guidesOf(format, { ...TARGET, isPublic: false })) {
      const { name } = format
      const steps = stepsOf(guide, true)
      const ci = steps.find(({ title }) => title === 'In CI')
      const needsToken = steps.some(({ code }) => code.includes(TOKEN))
      assert.ok(ci?.code.includes('CAIRN_TOKEN') ?? !needsToken, `${name}, ${guide.client}`)
      assert.ok(!ci?.code.includes(TOKEN), `${name}, ${guide.client}`)
    }
})
