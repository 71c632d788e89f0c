/** What a search marks in names and descriptions. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { html } from '../../admin/html.js'
import { marked } from '../../admin/pages/packages/marked.js'

const rows: [text: string, q: string, isName: boolean, shown: string][] = [
  ['@acme/date-picker', 'DatePicker', true, '@acme/[date-picker]'],
  ['@acme/date-picker', 'date-piker', true, '@acme/[date-pi]c[ker]'],
  ['left_pad', 'left-pad licence:MIT', true, '[left_pad]'],
  ['A grid, not a Grid', 'grid', false, 'A [grid], not a [Grid]'],
  ['c++ (and <b>)', 'c++ (and <b', false, '[c++] [(and] [&#60;b]&#62;)'],
  ['left-pad', '- [ \\', true, 'left-pad'],
]

for (const [text, q, isName, shown] of rows)
  it(`a search for ${q} marks ${shown}`, () => {
    const result = html`${marked(text, q, { isName })}`.text
    assert.equal(result.replaceAll('<mark>', '[').replaceAll('</mark>', ']'), shown)
  })
