/** How the plan keeps the address of a registry that is imported by its format's own protocol. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { rubygems } from '../../formats/rubygems.js'
import { oldAddress } from '../../primary/import/sources/old-address.js'

it('the URL of a source becomes a host or a former name, or the plan says that it stops working', () => {
  const at = (path: string) => oldAddress(new URL(path, 'https://gems.example:8443'), rubygems)
  assert.deepEqual(at('/').hosts, ['gems.example:8443'])
  for (const path of ['/repository/Acme/', '/artifactory/api/gems/Acme/', '/api/packages/Acme/rubygems/'])
    assert.deepEqual(at(path), { formerNames: ['Acme'] }, path)
  for (const path of ['/private/', '/rubygems/', '/repository/Acme/team/'])
    assert.match(at(path).note ?? '', /does not answer at/, path)
})
