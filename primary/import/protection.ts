/** The row of imports in the overview of protection. It is there only while there is an import, and names the plans that skip validators. */

import type pg from 'pg'
import type { GuardRow } from '../../protocol/rest/shapes/protection.js'
import { someOf } from '../../protocol/runtime/some-of.js'
import type { ProtectionQuestion } from '../feature.js'
import type { LoadImports } from './open.js'

export async function importGuards(
  { pool, imports }: { pool: Pick<pg.Pool, 'query'>; imports: LoadImports },
  { repositories }: ProtectionQuestion,
): Promise<GuardRow[]> {
  if ((await pool.query('select from import limit 1')).rowCount === 0) return []
  const all = await (await imports()).list()
  const gaps = all.flatMap(({ name, skipped_validators }) => {
    const skipped = skipped_validators.filter(({ repository }) => repositories.some(({ key }) => key === repository))
    const validators = someOf([...new Set(skipped.flatMap((one) => one.validators))])
    const reason = `The import ${name} brings versions into ${someOf(skipped.map((one) => one.repository))} past ${validators}.`
    return skipped.length > 0 ? [{ reason, page: `/admin/imports/${encodeURIComponent(name)}` }] : []
  })
  const isOn = gaps.length < all.length
  return [
    {
      guard: 'imports',
      title: 'Imports',
      page: '/admin/imports',
      state: isOn ? 'on' : 'off',
      summary: 'Imported versions meet quarantine, signature policies and plugins, unless their plan says otherwise.',
      repositories: [],
      stopped: [],
      gaps,
    },
  ]
}
