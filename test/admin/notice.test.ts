/** The sentence after a form. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { html } from '../../admin/html.js'
import { noticeIn, withNotice } from '../../admin/notice.js'

const principal = { name: 'x', user: undefined, token: undefined }
const visitor = (csrf: string) => ({ principal, session: { id: 's', csrf } })

it('a notice is shown to the session that caused it, and to nobody who got its address', () => {
  const { pathname, searchParams } = new URL(
    withNotice('/list?tab=2', 'Created <b>.', visitor('mine')),
    'http://cairn.example',
  )
  assert.deepEqual([pathname, searchParams.get('tab')], ['/list', '2'])
  assert.match(html`${noticeIn(searchParams, visitor('mine'))}`.text, />Created &#60;b&#62;\.</)
  assert.equal(noticeIn(searchParams, visitor('other')), false)
  assert.equal(noticeIn(searchParams, { principal, session: undefined }), false)
  searchParams.set('said', 'Call this number.')
  assert.equal(noticeIn(searchParams, visitor('mine')), false)
})
