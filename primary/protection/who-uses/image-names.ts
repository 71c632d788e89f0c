/** Names images as people deploy them: by their own tags and by those of the indexes around them, and by their platform. */
import type pg from 'pg'
import { packageKey } from '../../../protocol/contract/records/advisory.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { Format } from '../../../protocol/format/format.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { columnsOf, type SubjectKey } from '../advisories/subject-table.js'

export interface ImageNameParts {
  pool: Pick<pg.Pool, 'query'>
  metadata: Pick<Metadata, 'version'>
  formats: readonly Format[]
}

export interface ImageName {
  tags: string[]
  /** The number of tags that are left out. */
  moreTags: number
  /** The same tags, by the digest that they name: that of the image, or of an index around it. */
  tagged: ReadonlyMap<string, string[]>
  platform: string | null
}

type StoredImage = SubjectKey & { repository: RepositoryRecord }

const MOST_TAGS = 20
/** How deeply indexes may be nested. */
const MOST_LEVELS = 4

export function isImage({ formats }: Pick<ImageNameParts, 'formats'>, { repository }: StoredImage): boolean {
  return formats.some(({ name, images }) => name === repository.format && images !== undefined)
}

/** Returns one name for each use, which is empty if the use is no image. The tags in `asked` come first. */
export async function imageNamesOf(
  parts: ImageNameParts,
  uses: readonly StoredImage[],
  asked: readonly string[] = [],
): Promise<ImageName[]> {
  const images = uses.filter((use) => isImage(parts, use))
  const tags = await tagsOf(parts.pool, images, asked)
  const names = new Map<StoredImage, ImageName>()
  for (const [i, image] of images.entries()) {
    const { first: own = [], count = 0 } = tags.get(i) ?? {}
    const tagged = new Map<string, string[]>()
    for (const [tag, digest] of own) tagged.set(digest, [...(tagged.get(digest) ?? []), tag])
    const platform = await platformOf(parts, image, image.repository.format)
    names.set(image, { tags: own.map(([tag]) => tag), moreTags: count - own.length, tagged, platform })
  }
  return uses.map((use) => names.get(use) ?? { tags: [], moreTags: 0, tagged: new Map(), platform: null })
}

interface NamingTags {
  first: [tag: string, digest: string][]
  count: number
}

/** The keys of the result are places in `images`. */
async function tagsOf(
  pool: ImageNameParts['pool'],
  images: readonly StoredImage[],
  asked: readonly string[],
): Promise<Map<number, NamingTags>> {
  if (images.length === 0) return new Map()
  // The tags of each name are read once, however many of its images are asked about.
  const { rows } = await pool.query<NamingTags & { i: string }>(
    `with recursive around(i, s, p, k, digest, level) as (
       select i, s, p, k, v collate "C", 0 from unnest($1::text[], $2::text[], $3::text[], $4::text[]) with ordinality as t(s, p, v, k, i)
       union
       select i, s, p, k, version, level + 1 from around cross join lateral (
         select version from ingredient where key = k and kind = 'includes' and wanted = digest and scope = s offset 0) as including
       where level < ${MOST_LEVELS}
     ), tag as materialized (
       select * from (select distinct s, p from around) as image cross join lateral (
         select sub, (value::json ->> 'version') collate "C" as digest from record
         where kind = 'tag' and scope = s and name = p and until is null offset 0) as found)
     select i, (array_agg(array[sub, digest] order by sub <> all($5), sub))[:${MOST_TAGS}] as first, count(*)::int as count
     from (select distinct i, s, p, digest from around) as named join tag using (s, p, digest) group by i`,
    [...columnsOf(images), images.map((one) => packageKey(one.repository.format, one.package)), asked],
  )
  return new Map(rows.map(({ i, ...tags }) => [Number(i) - 1, tags]))
}

/** An index has no platform of its own. */
async function platformOf(
  { metadata, formats }: ImageNameParts,
  key: SubjectKey,
  format: string,
): Promise<string | null> {
  const record = await metadata.version(key.scope, key.package, key.version)
  const { platforms = [], layers } =
    (record && formats.find(({ name }) => name === format)?.facts?.(record, undefined)) ?? {}
  return (layers && platforms[0]) ?? null
}
