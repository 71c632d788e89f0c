/** How lists of packages learn sizes and downloads, and sort by them. */

/** Sizes and downloads of packages, which only the primary knows. */
export interface PackageUses {
  /** The keys are names. Packages without files are absent. */
  of(scope: string, names: readonly string[]): Promise<ReadonlyMap<string, SizeAndDownloads>>
  /** Downloads of files, by path. Files that nobody downloaded are absent. */
  ofFiles(scopes: readonly string[], paths: readonly string[]): Promise<ReadonlyMap<string, number>>
  /** Sorted by a figure and then by name, after the given place. */
  sorted(scopes: readonly string[], page: UsePage): Promise<UsedPackage[]>
}

export interface SizeAndDownloads {
  bytes: number
  downloads: number
}

export interface UsedPackage extends SizeAndDownloads {
  scope: string
  name: string
}

export interface UsePage {
  by: keyof SizeAndDownloads
  isDescending: boolean
  prefix: string
  after: { value: number; name: string } | undefined
  limit: number
}
