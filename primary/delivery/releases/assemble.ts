/** Assembles the parts of the release feature. */

import { formats } from '../../../formats/index.js'
import type { Gate } from '../../../protocol/registry/access/gate.js'
import type { AdvisoryLists } from '../../../protocol/registry/advisories/lists.js'
import { ParallelQueue } from '../../../protocol/runtime/parallel.js'
import type { Admission } from '../../packages/admission/admission.js'
import type { OpenRepositories } from '../../packages/repositories/open.js'
import type { Assess } from '../../protection/assessment/assessment.js'
import type { SignatureVerdicts } from '../../protection/signatures/verdicts.js'
import type { PrimaryStorage } from '../../storage/open.js'
import { Conditions } from './conditions.js'
import { ReleaseContext } from './context.js'
import { ReleaseHistory } from './history.js'
import { Releases } from './releases.js'
import { Stages } from './stages.js'

export interface OpenReleasesParts
  extends Pick<OpenRepositories, 'repositories' | 'registry' | 'indexer' | 'refusals'> {
  storage: PrimaryStorage
  gate: Gate
  admission: Admission
  signatures: SignatureVerdicts
  assess: Assess
  lists: AdvisoryLists
  now: () => string
}

/** Versions that validators are asked about at a time. Their deadlines also run while they wait for a thread. */
const VALIDATIONS = 4

export function assemble(parts: OpenReleasesParts): Releases {
  const { storage, gate, repositories, registry, admission, indexer, signatures, lists, now } = parts
  const { pool, rows, ledger, state: metadata } = storage
  const stages = new Stages({ metadata, ledger, repositories, formats, now })
  const history = new ReleaseHistory(pool, metadata)
  const context = new ReleaseContext({ metadata, gate, stages, history, formats, registry, now })
  const validations = new ParallelQueue(VALIDATIONS)
  const conditions = new Conditions({
    metadata,
    rights: context.rights,
    assess: parts.assess,
    lists,
    gate: context.gate,
    admission,
    validations,
    signatures,
  })
  return new Releases({
    context,
    conditions,
    assess: parts.assess,
    metadata,
    rows,
    ledger,
    indexer,
    admission,
    validations,
    refusals: parts.refusals.pending,
  })
}
