/**
 * Asks the validators of a repository about versions that a promotion brings, as a publish would. A version that would be quarantined for review
 * stops the promotion, since clients would otherwise see only a part of the release.
 */

import type { RecordedFile } from '../../../protocol/contract/records/files.js'
import { labelOf } from '../../../protocol/format/reason.js'
import { recordedFiles } from '../../../protocol/registry/retention/retention.js'
import { reasonsOf } from '../../../protocol/registry/rules/review.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { ParallelQueue } from '../../../protocol/runtime/parallel.js'
import type { AdmissionContext } from '../../packages/admission/context.js'
import { type PackageView, packageView } from '../../packages/admission/package-view.js'
import { shownAs } from '../../packages/admission/versions.js'
import type { TaggedRecord } from './stage-repository.js'

export interface TargetAdmissionParts {
  context: AdmissionContext
  /** Everything that the promotion brings to the repository. */
  records: readonly TaggedRecord[]
  notesOf: (name: string) => string
  by: string
  /** Limits how many versions the validators are asked about at a time. */
  validations: ParallelQueue
}

export class TargetAdmission {
  readonly #parts: TargetAdmissionParts

  constructor(parts: TargetAdmissionParts) {
    this.#parts = parts
  }

  /**
   * Returns the validators' objections. `arrived`: the files that the repository does not have yet; if there are none, only the tags are
   * new.
   */
  async objections({ record: manifest, tags }: TaggedRecord, arrived: RecordedFile[]): Promise<string[]> {
    const { context, notesOf, by: publisher, validations } = this.#parts
    const { repository, format, panel } = context
    if (arrived.length > 0 && repository.rules?.holdsNew)
      return [`${repository.key} quarantines every new version; let the stage ask for approvals instead`]
    try {
      format.promotion?.check?.(repository, manifest)
    } catch (error) {
      if (error instanceof RegistryError) return [error.message]
      throw error
    }
    const [notes, view] = [{ meta: notesOf(manifest.package) }, this.#viewOf(manifest.package)]
    const draft = { repository, format, manifest, notes, arrived, tags, publisher, view }
    const { refusals, holds } = await validations.run(async () =>
      arrived.length > 0 ? panel.ask(draft) : { refusals: await panel.askAboutTags(draft), holds: [] },
    )
    const [verb, reasons] = refusals.length > 0 ? ['is refused', refusals] : ['would be quarantined', holds]
    if (reasons.length === 0) return []
    return [`${labelOf(shownAs(format, manifest))} ${verb} in ${repository.key}: ${reasonsOf({ reasons })}`]
  }

  /** The package as it will be after the promotion, so that the signatures that arrive with it count. */
  #viewOf(name: string): PackageView {
    const { context, records } = this.#parts
    const present = packageView(context, name)
    const own = () => records.filter(({ record }) => record.package === name)
    return {
      versions: async () => {
        const all = [...(await present.versions()), ...own().map(({ record }) => record)]
        return [...new Map(all.map((one) => [one.version, one])).values()]
      },
      tag: async (tag) => own().find(({ tags }) => tags.includes(tag))?.record.version ?? present.tag(tag),
      file: async (path) =>
        records.flatMap(({ record }) => recordedFiles(record)).find((file) => file.path === path) ?? present.file(path),
    }
  }
}
