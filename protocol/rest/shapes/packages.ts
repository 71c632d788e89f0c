/** Replies of REST about packages and their versions. */
import { z } from 'zod'
import { briefAssessmentShape } from './assessment.js'
import { refusalShape } from './explanation.js'
import { pageOf } from './page.js'
import { propertiesShape, time } from './records.js'

const text = z.string().nullable()

const bytes = z.number().nullable().meta({ description: 'Size of all files; null if it is not known' })

const kinds = z.enum(['runtime', 'development', 'build', 'optional', 'peer'])

const dependencyShape = z.object({
  name: z.string(),
  range: z.string().meta({ description: 'In the notation of the ecosystem; empty if every version fits' }),
  kind: kinds,
})

const layers = z.array(z.object({ digest: z.string(), size: z.number(), media_type: z.string() }))

export const factsShape = z
  .object({
    name: text.meta({
      description: 'The name as its author wrote it, if the package is recorded under another spelling',
    }),
    description: text,
    licence: text,
    keywords: z.array(z.string()),
    authors: z.array(z.string()),
    links: z
      .object({ homepage: text, source: text, issues: text, documentation: text })
      .meta({ description: 'Addresses with http or https' }),
    dependencies: z.array(dependencyShape),
    deprecated: text.meta({ description: 'The reason, which may be empty; null: the version is not deprecated' }),
    withdrawn: text.meta({
      description: 'Why clients no longer choose the version by themselves (yanked, retracted, unlisted); may be empty',
    }),
    warning: z
      .string()
      .optional()
      .meta({ description: 'A risk of using the version, such as files that can run code' }),
    platforms: z.array(z.string()),
    layers,
    readme: text.meta({ description: 'Markdown or plain text, as published' }),
  })
  .meta({ id: 'VersionFacts' })

export const provenanceShape = z
  .array(
    z.object({
      path: z.string().meta({ description: 'The file that was built' }),
      signer: z.string().nullable().meta({ description: 'A workflow or an e-mail address, as the certificate says' }),
      repository: z.string().nullable(),
      commit: z.string().nullable(),
      checked: z.enum(['signature', 'file', 'nothing']).meta({
        description:
          'What Cairn checked. `file`: the attestation is about this file; `signature`: it is also signed with the key of its certificate. Whose certificate it is, clients check',
      }),
    }),
  )
  .nullable()
  .meta({ description: 'From attestations that are stored here; null: they cannot be read at the moment' })

const tags = z.array(z.string())

const listedPackageShape = z
  .object({
    package: z.string(),
    title: z.string().meta({ description: 'The name as its author wrote it' }),
    version: z.string().meta({ description: 'The newest one' }),
    versions: z.number(),
    description: z.string(),
    tags: tags.optional().meta({ description: 'With `tags=true`: at most 10, `latest` first' }),
    modified_at: time.nullable().meta({ description: 'Null if this machine knows the name alone' }),
    bytes: z.number().nullable().meta({ description: 'Null at nodes' }),
    downloads: z.number().nullable().meta({ description: 'Null at nodes' }),
    refusal: refusalShape.nullable().meta({ description: 'Why no version may be used at the moment' }),
    assessed: z.object({ version: z.string(), assessment: briefAssessmentShape }).optional().meta({
      description:
        'With `assess=true`, at the primary. For a public package, this is the newest version that is stored here',
    }),
  })
  .meta({ id: 'ListedPackage' })

export const packageShape = z
  .object({
    repository: z.string(),
    format: z.string(),
    package: z.string(),
    version: z.string().meta({ description: 'The newest one' }),
    versions: z.number().meta({ description: 'How many may be used' }),
    refused_versions: z.number().meta({ description: 'How many package rules refuse at the moment' }),
    tags: z.record(z.string(), z.string()).meta({ description: 'Versions by tag' }),
    created_at: time.nullable().meta({ description: 'Null if only the indexes of an upstream list the package' }),
    modified_at: time.nullable(),
  })
  .meta({ id: 'Package' })

export const versionRowShape = z
  .object({
    version: z.string().meta({ description: 'The version as people write it, such as 1.2.3' }),
    id: z.string().meta({ description: 'The version as it is recorded. For images, this is the digest' }),
    tags,
    published_at: time.nullable(),
    first_seen_at: time
      .optional()
      .meta({ description: 'Set if the upstream has told no date: when the version was first seen here' }),
    bytes,
    deprecated: z.string().nullable(),
    withdrawn: z.string().nullable(),
    platforms: z.array(z.string()),
    path: z.string().nullable().meta({ description: 'Its first file. Removing that removes the version' }),
    refusal: refusalShape.nullable().meta({ description: 'Why nobody can get the version at the moment' }),
  })
  .meta({ id: 'PackageVersion' })

export const versionFileShape = z.object({
  path: z.string(),
  names: z.array(z.string()).optional().meta({ description: 'Its names in a model, whose paths are hashes' }),
  size: z.number().nullable(),
  checksums: z.object({
    sha256: z.string().optional(),
    sha1: z.string().optional(),
    sha512: z.string().optional(),
    md5: z.string().optional(),
  }),
  held: z
    .boolean()
    .meta({ description: 'Recorded here; false: an upstream offers it, and nobody has requested it yet' }),
  download_url: z.string(),
})

export const versionShape = versionRowShape
  .extend({
    repository: z.string(),
    format: z.string(),
    package: z.string(),
    published_by: z.string().nullable().meta({ description: '`upstream` for files of an upstream' }),
    published_from: z.string().nullable().meta({ description: 'The node that accepted it under a lease' }),
    properties: propertiesShape,
    facts: factsShape,
    provenance: provenanceShape,
    files: z.array(versionFileShape),
    files_next: z.string().optional().meta({ description: 'Set if `files_limit` has left files out' }),
    parts: z
      .array(z.object({ id: z.string(), platforms: z.array(z.string()), bytes, layers }))
      .meta({ description: 'The images for single platforms that an image consists of' }),
    installs: z
      .array(z.object({ client: z.string(), text: z.string() }))
      .meta({ description: 'What to paste into a shell or a project to install this version' }),
    installs_from: z.string().meta({
      description: 'The repository that these lines use: a virtual one that contains this one, if you may read any',
    }),
  })
  .meta({ id: 'PackageVersionDetail' })

export const packageList = pageOf(listedPackageShape).extend({
  is_complete: z
    .boolean()
    .optional()
    .meta({ description: 'False while packages may be missing, because the catalogue is catching up' }),
})

export const versionList = pageOf(
  versionRowShape.extend({
    details: z
      .object({
        published_by: text,
        downloads: z.number().nullable().meta({ description: 'Null at nodes' }),
        install: text.meta({ description: 'For the most usual client, once that is connected to the repository' }),
        assessment: briefAssessmentShape.optional().meta({ description: 'Absent at nodes' }),
      })
      .optional()
      .meta({ description: 'Only with `details=true`' }),
  }),
)
