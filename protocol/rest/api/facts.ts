/** Representation of what a version says about itself. Every field but `warning` is always there, so that pages need not check. */
import type { z } from 'zod'
import type { VersionFacts } from '../../format/facts.js'
import type { factsShape } from '../shapes/packages.js'

export function factsJson(facts: VersionFacts): z.input<typeof factsShape> {
  const { homepage = null, source = null, issues = null, documentation = null } = facts.links ?? {}
  return {
    name: facts.name ?? null,
    description: facts.description ?? null,
    licence: facts.licence ?? null,
    keywords: [...(facts.keywords ?? [])],
    authors: [...(facts.authors ?? [])],
    links: { homepage, source, issues, documentation },
    dependencies: (facts.dependencies ?? []).map((one) => ({ ...one })),
    deprecated: facts.deprecated ?? null,
    withdrawn: facts.withdrawn ?? null,
    ...(facts.warning !== undefined && { warning: facts.warning }),
    platforms: [...(facts.platforms ?? [])],
    layers: (facts.layers ?? []).map(({ digest, size, mediaType }) => ({ digest, size, media_type: mediaType })),
    readme: facts.readme ?? null,
  }
}
