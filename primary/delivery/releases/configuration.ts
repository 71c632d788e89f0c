/** Stages in configuration files. A stage changes what its repositories accept, so differences show it on them, too. */
import { type AttachedField, type ConfigurationSection, sectionOf } from '../../../protocol/rest/resources/section.js'
import { stageResource } from '../../../protocol/rest/resources/stage.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { ReleaseContext, type ReleaseContextParts } from './context.js'
import type { OpenReleases } from './open.js'
import { Stages, type StagesParts } from './stages.js'

type StageConfigurationParts = StagesParts &
  Omit<ReleaseContextParts, 'stages' | 'history'> & { releases: OpenReleases }

export async function rehearse(parts: StageConfigurationParts): Promise<object> {
  const { history } = (await parts.releases.load()).context
  // The registry knows only real repositories. Members matter only for the gaps of a stage, which no file has.
  const registry = { recorded: parts.registry.recorded.bind(parts.registry), members: () => [] }
  const context = new ReleaseContext({ ...parts, stages: new Stages(parts), history, registry })
  return { releases: { load: async () => ({ context }) } }
}

export function sections({ metadata }: { metadata: Metadata }): (ConfigurationSection | AttachedField)[] {
  const stageOf = (key: unknown) =>
    metadata.accessAll('stage').find(({ repositories }) => repositories.includes(String(key)))
  return [
    { to: 'repositories', name: 'stage', valueIn: ({ key }) => stageOf(key)?.id ?? null },
    { to: 'repositories', name: 'sealed', valueIn: ({ key }) => stageOf(key)?.sealed === true },
    {
      ...sectionOf(stageResource),
      read: async (get) =>
        (await get('stages.list')).map((stage) => ({
          ...stage,
          repositories: stageResource.shape.shape.repositories
            .parse(stage.repositories)
            .map(({ key }) => key)
            .sort(),
        })),
      mentions: ({ approvers, validators = [] }) => [
        ['groups', approvers],
        ...[validators].flat().map((name): [string, unknown] => ['plugins', name]),
      ],
    },
  ]
}
