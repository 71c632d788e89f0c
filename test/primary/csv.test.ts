import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { csvLine } from '../../primary/people/accounts/csv.js'

describe('comma-separated values', () => {
  it('CSV cells are quoted as in RFC 4180', () => {
    assert.equal(csvLine(['a', 'b,c', 'say "d"', 'two\nlines', '']), 'a,"b,c","say ""d""","two\nlines",\r\n')
  })

  it('no CSV cell can start a spreadsheet formula', () => {
    const cells = ['=cmd()', '@SUM(A1)', '+1', '-1', '\t=1', '=HYPERLINK("http://evil.test","x")']
    for (const cell of cells) assert.match(csvLine([cell]), /^"?'/, cell)
  })
})
