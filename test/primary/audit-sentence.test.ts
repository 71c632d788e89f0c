/** Rows of the audit trail as sentences. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { auditSentence } from '../../primary/people/accounts/audit-sentence.js'

const rows: [action: string, subject: string, outcome: string, sentence: string][] = [
  ['console.login', '/admin/login', 'ok', 'ann logged in'],
  ['auth.login', '/api/v1/auth/login', 'login_failed', 'ann tried to log in'],
  ['tokens.create', '/api/v1/auth/tokens', 'ok', 'ann created token'],
  ['tokens.revoke', '/api/v1/auth/tokens/12ab', 'ok', 'ann revoked token 12ab'],
  ['users.delete', '/api/v1/users/b%C3%B6b', 'begun', 'ann began to remove user böb'],
  ['repositories.update', '/api/v1/repositories/npm-local', 'ok', 'ann changed repository npm-local'],
  ['groups.add_member', '/api/v1/groups/web/members/bob', 'ok', 'ann added bob to the group web'],
  ['artifacts.delete', '/api/v1/repositories/files/artifacts/a/b%20c', 'ok', 'ann removed the file a/b c from files'],
  ['users.set_password', '/api/v1/users/bob/password', 'forbidden', 'ann tried to set the password of bob'],
  ['webhooks.test', '/api/v1/webhooks/chat/test', 'ok', 'ann tested webhook chat'],
  ['imports.stop', '/api/v1/imports/old/stop', 'ok', 'ann stopped the import old'],
  ['trust_root.set', '/api/v1/trust-root', 'ok', 'ann pinned a trust root'],
  ['snapshots.create', '/api/v1/repositories/web/snapshots', 'ok', 'ann took the snapshot … of web'],
  ['console.confirm', '/admin/tokens', 'ok', 'ann confirmed their identity in the console'],
  ['jobs.retry', '/api/v1/jobs/7/retry', 'ok', 'ann retried job 7'],
]

it('the audit trail says what was blocked, or which fields of a repository were changed', () => {
  const row = { id: 1, at: '', who: 'ann', requestId: '', remote: '', outcome: 'ok', action: 'repositories.update' }
  const said = (detail: Record<string, string>) =>
    auditSentence({ ...row, subject: '/api/v1/repositories/web', detail })
  assert.equal(said({ fields: 'blocked', blocked: 'grid 1.1.1' }), 'ann blocked grid 1.1.1 in web')
  assert.equal(said({ fields: 'blocked', unblocked: 'grid' }), 'ann unblocked grid in web')
  assert.equal(said({ fields: 'is_public, upstream_auth' }), 'ann changed repository web: is public, upstream auth')
})

for (const [action, subject, outcome, sentence] of rows)
  it(`the audit trail says "${sentence}"`, () => {
    const row = { id: 1, at: '2026-01-01T00:00:00Z', who: 'ann', requestId: '', remote: '', detail: {} }
    assert.equal(auditSentence({ ...row, action, subject, outcome }), sentence)
  })
