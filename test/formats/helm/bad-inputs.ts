import { type Row, type Sent, shown, type Table, tarballs } from '../../bad-inputs/rows.js'
import { type ChartDraft, chart, chartForm, chartYaml, FORM, provenance } from '../../support/chart.js'
import type { Entry } from '../../support/tar-writer.js'

const PATH = '/repository/bad-helm/api/charts'
const draft = (name: string, more = ''): ChartDraft => ({ name, version: '1.0.0', more })
const uploading = (body: Uint8Array): Sent => ({ method: 'POST', path: PATH, body })

const files: [Entry, Entry] = [
  { name: 'any/Chart.yaml', content: chartYaml(draft('any')) },
  { name: 'any/values.yaml', content: '' },
]
const archives: Row[] = tarballs('any', files, 60_000).map(([what, made]) => ({ what, send: () => uploading(made()) }))

const names = ['.', '..', 'a/b', '/abs', '"a b"', 'раypal', 'x'.repeat(300), '""', '~']
const versions = ['1.0.0-01', '"1.0.0 "', `1.0.0-${'x'.repeat(300)}`, 'latest', '..', '~']
const bomb = `a0: &a0 [x]\n${Array.from({ length: 9 }, (_, i) => `a${i + 1}: &a${i + 1} [${Array(9).fill(`*a${i}`).join()}]\n`).join('')}`

export const helmRows: Table = {
  sentence: (body) => (JSON.parse(body) as { error?: string }).error,
  rows: () => [
    ...archives,
    ...names.map((name) => ({ what: `K06 the name ${shown(name)}`, send: () => uploading(chart(draft(name))) })),
    ...versions.map((version) => ({
      what: `K10 the version ${shown(version)}`,
      send: (name: string) => uploading(chart({ name, version })),
    })),
    { what: 'K01 an alias bomb', send: (name) => uploading(chart(draft(name, bomb))) },
    ...['!!js/function "x"', '!!python/object:os.system x', '!other x'].map((value) => ({
      what: `K04 the tag ${value}`,
      send: (name: string) => uploading(chart(draft(name, `description: ${value}\n`))),
    })),
    { what: 'two names', send: (name) => uploading(chart(draft(name, 'name: other\n'))) },
    { what: 'depth', send: (name) => uploading(chart(draft(name, `keywords: ${'['.repeat(100_000)}\n`))) },
    {
      what: 'a Chart.yaml of a mebibyte',
      send: (name) => uploading(chart(draft(name, `description: ${'x'.repeat(1_048_576)}\n`))),
    },
    {
      what: 'I07 another name in the address',
      send: (name) => ({ method: 'PUT', path: `/repository/bad-helm/${name}-1.0.0.tgz`, body: chart(draft('other')) }),
    },
    {
      what: 'a provenance file about another archive',
      send: (name) => ({
        ...uploading(chartForm({ chart: chart(draft(name)), prov: provenance(draft(name), Buffer.from('other')) })),
        headers: { 'content-type': FORM },
      }),
    },
  ],
  index: '/repository/bad-helm/index.yaml',
  queries: ['/repository/bad-helm/api/charts/*'],
  race: {
    send: (name, content) => {
      const file = chart({ name, version: '1.0.0' }, [{ name: `${name}/x`, content }])
      return { sent: uploading(file), file }
    },
    page: (name) => `/repository/bad-helm/api/charts/${name}`,
  },
}
