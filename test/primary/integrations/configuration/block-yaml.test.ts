/** The fast path for YAML, compared with the library. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { parse } from 'yaml'
import { parseBlockYaml } from '../../../../primary/integrations/configuration/block-yaml.js'
import { documentText, parseDocuments, parseValue } from '../../../../primary/integrations/configuration/document.js'

it('an export takes the fast path, and its problems still have lines', () => {
  const content = {
    users: [{ name: 'a b', groups: ['no', '1'], more: { at: '04:30', list: [], on_call: null, days: 3 } }],
  }
  const text = documentText(content)
  assert.deepEqual(parseBlockYaml(text, parseValue), content)
  assert.equal(parseDocuments(text, 'a.yaml')[0]?.lineOf(['users', 0, 'groups', 1]), 5)
})

it('whatever the fast path accepts, the library reads in the same way', () => {
  const starts = ['a: ', 'b: ', '  a: ', '- ', '- a: ', '  - ', '  ']
  const values = ['', 'x', 'x ', 'True', '"x', 'x # y', '# y', '|', '&x', '- x', '[x]: y', '{a: 1}']
  const lines = starts.flatMap((start) => values.map((value) => start + value))
  const parsed = new Map(values.map((value) => [value, parseValue(value)]))
  let accepted = 0
  for (const text of lines.flatMap((first) => lines.map((second) => `top:\n${first}\r\n${second}`))) {
    const content = parseBlockYaml(text, (source) => parsed.get(source))
    if (content === undefined) continue
    accepted++
    assert.deepEqual(content, parse(text), text)
  }
  assert.ok(accepted > 100)
})
