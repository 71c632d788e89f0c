/** Says whether clients get a stored version at the moment. */
import type { VersionKey } from '../../../protocol/contract/records/packages.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import { judgeOf } from '../../../protocol/registry/catalogue/refused.js'
import { ignoreRefusal } from '../../../protocol/registry/catalogue/view.js'
import type { Registry } from '../../../protocol/registry/serving/registry.js'
import { refusalJson } from '../../../protocol/rest/api/refusal.js'

/** The version is named as it is recorded. null: it is served. */
export async function refusalOf(
  { registry }: { registry: Pick<Registry, 'members' | 'recorded'> },
  { repository, package: name, version }: VersionKey & { repository: RepositoryRecord },
): Promise<ReturnType<typeof refusalJson> | null> {
  const screened = registry.members(repository)[0]?.repository
  if (!screened?.screen?.concerns(name)) return null
  const recorded = await registry.recorded(repository).held().recorded(name, version).catch(ignoreRefusal)
  const refusal = (await judgeOf(screened, name))(
    recorded ?? { package: name, version, publishedAt: '', files: [], meta: '' },
  )
  return refusal ? refusalJson(refusal) : null
}
