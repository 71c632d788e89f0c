/** What publishers and clients send: general notations, the descriptions of packages, and versions and ranges. */
import { parseDraft } from '../../formats/cargo/draft.js'
import { parseManifest as parseCargoToml } from '../../formats/cargo/manifest.js'
import { parseManifest as parseConanManifest } from '../../formats/conan/manifest.js'
import { matcherFor } from '../../formats/conan/pattern.js'
import { parseReference } from '../../formats/conan/reference.js'
import { parseSavedList } from '../../formats/conan/saved-list.js'
import { parseChanges } from '../../formats/debian/changes.js'
import { parseControl } from '../../formats/debian/control.js'
import { parseGoMod } from '../../formats/go/go-mod.js'
import { parseChartYaml } from '../../formats/helm/metadata.js'
import { parseProvenance } from '../../formats/helm/provenance.js'
import { formats } from '../../formats/index.js'
import { parseArtifact } from '../../formats/maven/layout.js'
import { parsePom, readProject } from '../../formats/maven/pom.js'
import { modelOf } from '../../formats/maven/pom-model.js'
import { parseNuspec } from '../../formats/nuget/nuspec.js'
import { normalRange } from '../../formats/nuget/range.js'
import { parseFilter } from '../../formats/nuget/v2/filter.js'
import { parseManifest as parseImageManifest } from '../../formats/oci/manifest.js'
import { parseFilename } from '../../formats/pypi/filename.js'
import { parseMetadata } from '../../formats/pypi/metadata.js'
import { readSpec } from '../../formats/rubygems/gemspec.js'
import { parseSpecYaml } from '../../formats/rubygems/yaml.js'
import { decodeBase64 } from '../../formats/text/base64-stream.js'
import { signedText } from '../../formats/text/clear-signed.js'
import { readForm } from '../../formats/text/form.js'
import { htmlTags } from '../../formats/text/html-tags.js'
import { parseJson } from '../../formats/text/json.js'
import { membersOf } from '../../formats/text/json-members.js'
import { scanJson } from '../../formats/text/json-stream.js'
import { parseToml } from '../../formats/text/toml.js'
import { parseXml } from '../../formats/text/xml.js'
import { parseYaml } from '../../formats/text/yaml.js'
import { parseQuery } from '../../protocol/registry/catalogue/query.js'
import { parseRange } from '../../protocol/registry/rules/range.js'
import { admits } from '../../protocol/registry/rules/requirement.js'
import { chartForm, chartYaml, FORM, provenance } from '../support/chart.js'
import { manifestOf as conanManifestOf } from '../support/conan-package.js'
import { manifestOf } from '../support/crate.js'
import { controlOf, uploadOf } from '../support/debian-package.js'
import { gemspecOf } from '../support/gem.js'
import { nuspecOf } from '../support/nuget-package.js'
import { metadataOf } from '../support/python-package.js'
import { drain, type FuzzTarget, ofBytes, ofText, streamOf } from './target.js'

const SUM = 'ab'.repeat(32)
const JSON_TEXT = '{"name":"a\\n\\u00e9","n":[1.5e3,true,null],"files":{"a.tgz":{"data":"YWJj\\/w==","size":4},"b":{}}}'
const XML = `<?xml version="1.0" encoding="UTF-8"?><!-- c --><a b="&amp;&#65;" c='d'><e/><![CDATA[<]]><f>&#x41;</f><?g?></a>`
const POM = `<project><parent><groupId>g</groupId><artifactId>p</artifactId><version>1</version></parent><artifactId>a</artifactId>
<version>\${v}</version><properties><v>\${w}</v><w>1.0</w></properties><licenses><license><name>MIT</name></license></licenses>
<dependencies><dependency><groupId>g</groupId><artifactId>b</artifactId><version>[1,2)</version></dependency></dependencies></project>`
const CHART = {
  name: 'leaf',
  version: '1.0.0',
  more: 'keywords: [a]\nannotations: {a: "b"}\nmaintainers:\n- name: A\ndependencies:\n- name: moss\n  version: ^1\n',
}
const CARGO_TOML = manifestOf(
  'leaf',
  '1.0.0',
  `authors = ["A"]\n[features]\na = ["moss/b"]\n[dependencies.moss]\nversion = "1"\noptional = true\n[target."cfg(unix)".dev-dependencies]\nfern = "2"`,
)
const CRATE = {
  name: 'leaf',
  vers: '1.0.0',
  features: { a: ['dep:moss'] },
  authors: ['A'],
  license: 'MIT',
  rust_version: '1.70',
  deps: [
    { name: 'moss', version_req: '^1.2, <2', features: [], optional: true, default_features: true, kind: 'normal' },
  ],
}
const descriptor = (type: string) => ({
  mediaType: `application/vnd.oci.image.${type}`,
  digest: `sha256:${SUM}`,
  size: 2,
})
const IMAGES = [
  {
    config: descriptor('config.v1+json'),
    layers: [descriptor('layer.v1.tar')],
    subject: descriptor('manifest.v1+json'),
    annotations: { a: 'b' },
  },
  { manifests: [{ ...descriptor('manifest.v1+json'), platform: { os: 'linux', architecture: 'amd64' } }] },
].map((image) => JSON.stringify({ schemaVersion: 2, ...image }))
const SAVED = {
  'leaf/1.0': {
    revisions: {
      [SUM.slice(32)]: {
        timestamp: 1.5,
        recipe_folder: 'a',
        packages: {
          [SUM.slice(24)]: { info: {}, revisions: { [SUM.slice(32)]: { timestamp: 2, package_folder: 'b/p' } } },
        },
      },
    },
  },
}
const CHANGES = [...uploadOf('leaf')].flatMap(([name, bytes]) => (name.endsWith('.changes') ? [bytes] : []))
const VERSIONS = [
  '1.2.3-rc.1+b5',
  'v1.0.0-20260101000000-abcdef123456',
  '1:2.0~a^b-3.el9',
  '1!2.0a1.post2.dev3+a.b',
  '1.0-SNAPSHOT',
]
const REQUIREMENTS = ['^1.2 || >=2.0.0 <3', '[1.0,2.0)', '~> 1.2, != 1.3', '==1.*', '1.0 - 2', '>= 1:1.0']

export const DOCUMENTS: FuzzTarget[] = [
  ofBytes(
    'XML',
    (input) => parseXml(input, { elements: 100_000, depth: 50 }),
    XML,
    Buffer.from('\ufeff<a>é</a>', 'utf16le'),
  ),
  ofBytes('YAML', (input) => parseYaml(input, 'It'), 'a: [1, {b: "c"}]\nd:\n  - e: |\n      f\n  - !!str g\n'),
  ofText('TOML', (input) => parseToml(input, 'It'), CARGO_TOML),
  ofText(
    'HTML',
    (input) => htmlTags(input, new Set(['a'])),
    `<!-- c --><script>1<2</script><A href="a&amp;&#65;" b=c d='e' f>g</a>`,
  ),
  ofBytes(
    'streamed JSON',
    (input) =>
      scanJson(streamOf(input), {
        under: 'files',
        field: 'data',
        limit: 1e6,
        wanted: () => true,
        take: (_, text) => drain(decodeBase64(text)),
      }),
    JSON_TEXT,
  ),
  ofBytes('the members of a JSON object', (input) => membersOf(streamOf(input), 'files', 1e6), JSON_TEXT),
  ofBytes(
    'forms',
    (input) =>
      readForm(
        { headers: new Map([['content-type', FORM]]), body: streamOf(input) },
        'chart',
        ({ body }) => drain(body),
        {
          parts: 10,
          header: 8192,
          fields: 1000,
        },
      ),
    chartForm({ prov: 'signed', chart: 'bytes' }),
  ),
  ofBytes('clear-signed text', signedText, provenance({ name: 'leaf', version: '1.0.0' }, Buffer.alloc(0))),
  ofBytes(
    'control files',
    parseControl,
    controlOf({ package: 'leaf', more: ' more\n .\nDepends: a (>= 1) | b\nSource: s (1)\n' }),
  ),
  ofBytes('.changes files', parseChanges, ...CHANGES),
  ofBytes('stored POMs', (input) => modelOf(readProject(input)), POM),
  ofBytes('POMs', (input) => parsePom(input, parseArtifact('g/a/1.0/a-1.0.pom')), POM),
  ofText('Maven paths', parseArtifact, 'g/h/a/1.0-SNAPSHOT/a-1.0-20260101.120000-1-sources.tar.gz'),
  ofBytes(
    '.nuspec files',
    parseNuspec,
    nuspecOf({ id: 'Leaf', version: '1.0.0', tags: 'a b', dependencies: { Moss: '[1.0,2)' } }),
  ),
  ofText('NuGet ranges', normalRange, '[1.0.0-a, 2.0)'),
  ofText(
    'OData filters',
    parseFilter,
    "not (tolower(Id) eq 'a''b') and (substringof('c',Tags) or IsLatestVersion eq true)",
  ),
  ofBytes('Chart.yaml', (input) => parseChartYaml(input), chartYaml(CHART)),
  ofBytes('the provenance of charts', parseProvenance, provenance({ name: 'leaf', version: '1.0.0' }, Buffer.alloc(0))),
  ofBytes(
    'gem specifications',
    (input) => readSpec(parseSpecYaml(input)),
    gemspecOf({ name: 'leaf', version: '1.0', dependencies: [['moss', '>= 1']] }),
  ),
  ofBytes('Cargo.toml', parseCargoToml, CARGO_TOML),
  ofBytes('the descriptions of crates', (input) => parseDraft(parseJson(input)), JSON.stringify(CRATE)),
  ofBytes(
    'go.mod',
    parseGoMod,
    '// Deprecated: old\nmodule "example.test/a"\ngo 1.21\nrequire (\n\texample.test/b v1.0.0 // indirect\n)\nretract [v1.0.0, v1.1.0] // why\n',
  ),
  ofBytes(
    'Python metadata',
    parseMetadata,
    metadataOf({ name: 'leaf', version: '1.0', requires: ['moss[a]>=1; os_name=="b"'] }),
  ),
  ofText('Python file names', parseFilename, 'leaf_a-1.0-1-py3-none-any.whl', 'leaf-1.0.tar.gz'),
  ofBytes('image manifests', (input) => parseImageManifest(input, undefined), ...IMAGES),
  ofBytes('Conan manifests', parseConanManifest, conanManifestOf({ 'a.py': Buffer.alloc(1) }).bytes),
  ofBytes('saved Conan lists', parseSavedList, JSON.stringify(SAVED)),
  ofText(
    'Conan references and patterns',
    (input) =>
      matcherFor(
        input.slice(0, 500),
        true,
      )(parseReference(input) ?? { name: 'leaf', version: '1.0', user: 'a', channel: 'b' }),
    'leaf/1.0@corp/stable',
    'l?af/[!0-2]*',
  ),
  ofText('searches', parseQuery, 'leaf@1.0 licence:mit a-1.0.tar.gz 1.2.3'),
  ...formats.flatMap(({ name, grammar }) =>
    grammar?.compare
      ? [
          ofText(
            `${name} versions`,
            (input) => [grammar.compare?.(input, input), grammar.compare?.(input, '1.0')],
            ...VERSIONS,
          ),
          ofText(`${name} requirements`, (input) => admits(input, '1.2.3', grammar), ...REQUIREMENTS),
          ofText(
            `${name} ranges in rules`,
            (input) => parseRange(input, grammar),
            name === 'go' ? '>=v1.0.0 <v2.0.0' : '>=1.0.0 <2.0.0, 3.*',
          ),
        ]
      : [],
  ),
]
