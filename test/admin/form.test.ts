/** Fields of forms show what is saved, so that a form that is sent as it is changes nothing. */
import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import type { FieldBuilder } from '../../admin/fields.js'
import { Forms } from '../../admin/form.js'
import type { Content } from '../../admin/html.js'

describe('a form of the console', () => {
  const visitor = { principal: { name: 'x', user: undefined, token: undefined }, session: undefined }
  const search = (query: string, fields: (fields: FieldBuilder) => Content) =>
    new Forms('/', visitor, undefined).searchForm('Show', new URLSearchParams(query), fields).text

  it('shows boxes as they are saved until somebody sends the form, and then as they were sent', () => {
    const boxes = (query: string) => {
      const text = search(query, (fields) => [
        fields.text('name', 'Name'),
        fields.check('one', 'One', { on: true }),
        fields.check('two', 'Two'),
        fields.checks('more', 'More', ['a', 'b'], ['b']),
      ])
      return [...text.matchAll(/name="(\w+)" value="(\w+)" checked/g)].map(([, name, value]) => `${name}=${value}`)
    }
    assert.deepEqual(boxes(''), ['one=yes', 'more=b'])
    assert.deepEqual(boxes('name=&two=yes&more=a'), ['two=yes', 'more=a'])
  })

  it('offers a saved value that is no choice any more, which the browser would replace by the first one', () => {
    const text = search('', (fields) => [
      fields.select('unit', 'Unit', ['day', 'hour'], 'week'),
      fields.checks('events', 'Events', ['new'], ['old']),
    ])
    assert.match(text, /<option value="week" selected>/)
    assert.match(text, /value="old" checked/)
  })

  it('shows a text of several lines in a field that keeps its line breaks', () => {
    assert.match(
      search('', (fields) => fields.text('about', 'About', { value: 'one\ntwo' })),
      /<textarea[^>]*>\none\ntwo</,
    )
  })
})
