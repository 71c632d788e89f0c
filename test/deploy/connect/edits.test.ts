import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { edited, reverted } from '../../../deploy/connect/edits.js'
import { type SettingsEntry, type SyntaxName, section } from '../../../protocol/format/client-setup.js'

const ENTRIES: Partial<Record<SyntaxName, SettingsEntry[]>> = {
  ini: [{ key: ['url'], text: 'url=new' }],
  'python-ini': [section(['g'], '[g]'), { key: ['g', 'a-b'], text: 'a-b = new' }],
  toml: [section(['i d=true'], '[[i]]\nd = true'), { key: ['i d=true', 'url'], text: 'url = "new"' }],
  yaml: [section(['m'], 'm: {}'), { key: ['m', 'k'], text: '"k": [new]' }],
  json: [section([], '{}'), section(['m'], '"m": {}'), { key: ['m', 'k'], text: '"k": 1' }],
  xml: [
    section(['s'], '<s>\n</s>'),
    section(['s', 'l'], '<l></l>'),
    { key: ['s', 'l', 'm id=c'], text: '<m><id>c</id></m>' },
  ],
}

/** Each text has the word "mine", which the user changes before the undo. */
const CASES: [SyntaxName, title: string, before: string, after: string][] = [
  ['ini', 'no final line end', ';url=x\nmine=1', ';url=x\nmine=1\nurl=new'],
  ['ini', 'a repeated key and a comment', 'url=a\n url = b ; mine\n', 'url=a\n url=new ; mine\n'],
  ['ini', 'a section', '[mine]\nurl=a\n', 'url=new\n[mine]\nurl=a\n'],
  ['python-ini', 'a continued value', '[g]\n  A_b:\n    old\n  mine=1\n', '[g]\n  a-b = new\n  mine=1\n'],
  ['python-ini', 'an indented section', '[g]\n  c=1\n  [mine]\n', '[g]\n  c=1\n  a-b = new\n  [mine]\n'],
  ['python-ini', 'the key in another section', '[mine]\na-b=1\n\n', '[mine]\na-b=1\n[g]\na-b = new\n\n'],
  [
    'toml',
    'several tables of one name',
    '[[i]]\nurl="mine"\n[[ i ]] # x\n"url"="a#b" # y\nd=true\n',
    '[[i]]\nurl="mine"\n[[ i ]] # x\nurl = "new" # y\nd=true\n',
  ],
  [
    'toml',
    'a table within a string',
    'mine="""\n[[i]]\nd=true\n"""\n',
    'mine="""\n[[i]]\nd=true\n"""\n[[i]]\nd = true\nurl = "new"\n',
  ],
  ['yaml', 'only a comment', '# mine\n', '# mine\nm: {"k": [new]}\n'],
  [
    'yaml',
    'a nested block',
    'm:\n    a:\n      - 1 # x\n\nmine: 1\n',
    'm:\n    a:\n      - 1 # x\n    "k": [new]\n\nmine: 1\n',
  ],
  ['json', 'tabs', '{\n\t"m": {\n\t\t"mine": 2\n\t}\n}', '{\n\t"m": {\n\t\t"k": 1,\n\t\t"mine": 2\n\t}\n}'],
  ['json', 'one line', '{"mine":2}\n', '{"m": {"k": 1},"mine":2}\n'],
  [
    'xml',
    'the list in a comment',
    '<?xml?>\n<s a="b">\n<!-- <l>mine -->\n</s>',
    '<?xml?>\n<s a="b">\n  <l><m><id>c</id></m></l>\n<!-- <l>mine -->\n</s>',
  ],
  [
    'xml',
    'another element',
    '<s><l><m><id>mine</id></m></l></s>\n',
    '<s><l><m><id>c</id></m><m><id>mine</id></m></l></s>\n',
  ],
]

const edit = (syntax: SyntaxName, text: string | undefined) => edited(text, syntax, ENTRIES[syntax] ?? [])

describe('edits of settings files', () => {
  for (const [syntax, title, before, after] of CASES)
    it(`only the entry changes, and is taken back after another edit, in ${syntax} with ${title}`, () => {
      for (const end of ['\n', '\r\n']) {
        const original = before.replaceAll('\n', end)
        const made = edit(syntax, original)
        assert.equal(made.after, after.replaceAll('\n', end))
        assert.deepEqual(reverted(made.after.replace('mine', 'yours'), made), {
          text: original.replace('mine', 'yours'),
          kept: [],
        })
      }
    })

  it('an entry is taken back after a client has rewritten the file', () => {
    assert.equal(reverted('{"m":{"a":2,\n"k":1}}', edit('json', undefined)).text, '{"m":{"a":2}}')
    assert.equal(reverted('a: 1\nm:\n  k:\n    - new\n', edit('yaml', undefined)).text, 'a: 1\n')
  })

  it('a value that the user has changed stays, and so does a section that the user has added to', () => {
    assert.deepEqual(reverted('url=own\n', edit('ini', 'url=old\n')), { text: 'url=own\n', kept: ['url'] })
    assert.equal(reverted('[g]\na-b = new\nc = 1\n', edit('python-ini', undefined)).text, '[g]\nc = 1\n')
  })

  it('an entry that the user has commented out is named, and a file for pip without a section is refused', () => {
    assert.deepEqual(reverted(';url=new\n', edit('ini', '')).kept, ['url'])
    assert.throws(() => edit('python-ini', 'timeout = 6\n'), /not valid INI/)
  })

  it('an empty XML element is opened', () => {
    assert.equal(edit('xml', '<s><l/></s>').after, '<s><l><m><id>c</id></m></l></s>')
  })

  it('a file that is malformed, or would become so, is refused', () => {
    const texts = {
      toml: ['a = ', 'i = [{ d = true }]'],
      json: ['{"a":1,}', '[]', '{"m":null}'],
      yaml: ['a: [', 'm: 1'],
      xml: ['<s>', '<other/>', '<s><!--'],
    }
    for (const syntax of ['toml', 'json', 'yaml', 'xml'] as const)
      for (const text of texts[syntax]) assert.throws(() => edit(syntax, text), /cannot edit/, text)
  })
})
