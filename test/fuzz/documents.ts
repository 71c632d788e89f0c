/** General notations, advisories, searches, and the versions and ranges of every format. The kits have the documents of single formats. */

import { formats } from '../../formats/index.js'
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
import { readOsv } from '../../primary/protection/advisories/osv.js'
import { parseQuery } from '../../protocol/registry/catalogue/query.js'
import { parseRange } from '../../protocol/registry/rules/range.js'
import { admits } from '../../protocol/registry/rules/requirement.js'
import { chartForm, FORM, provenance } from '../support/chart.js'
import { AT, BASE } from './format-targets.js'
import { drain, type FuzzTarget, ofBytes, ofText, streamOf } from './target.js'

const JSON_TEXT = '{"name":"a\\n\\u00e9","n":[1.5e3,true,null],"files":{"a.tgz":{"data":"YWJj\\/w==","size":4},"b":{}}}'
const XML = `<?xml version="1.0" encoding="UTF-8"?><!-- c --><a b="&amp;&#65;" c='d'><e/><![CDATA[<]]><f>&#x41;</f><?g?></a>`
const TOML = `[package]\nname = "leaf"\nversion = "1.0.0"\nauthors = ["A"]\n[features]\na = ["moss/b"]\n[dependencies.moss]\nversion = "1"\noptional = true\n[target."cfg(unix)".dev-dependencies]\nfern = "2"`
const OSV = {
  id: 'TEST-1',
  schema_version: '1.6.0',
  modified: AT,
  published: AT,
  aliases: ['CVE-2026-1'],
  summary: 's',
  details: 'd',
  severity: [{ type: 'CVSS_V3', score: 'CVSS:3.1/AV:N/AC:L/PR:N/UI:N/S:U/C:H/I:H/A:H' }],
  references: [{ type: 'ADVISORY', url: `${BASE}a` }],
  database_specific: { severity: 'HIGH' },
  affected: [
    {
      package: { ecosystem: 'npm', name: 'leaf' },
      versions: ['1.0.0'],
      ranges: [{ type: 'SEMVER', events: [{ introduced: '0' }, { fixed: '1.2.0' }] }],
    },
  ],
}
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
  ofText('TOML', (input) => parseToml(input, 'It'), TOML),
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
  ofBytes('advisories', (input) => readOsv(parseJson(input), formats), JSON.stringify(OSV)),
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
