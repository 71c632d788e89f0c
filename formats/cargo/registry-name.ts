/** The names of registries in Cargo's settings and commands. */

export const DEFAULT_SOURCE = 'crates-io'

/** Cargo reserves the name of its default source, and accepts neither dots nor a leading digit. */
export function registryName(key: string): string {
  const name = key.replaceAll('.', '-').replace(/^\d/, '_$&')
  return name === DEFAULT_SOURCE ? `cairn-${name}` : name
}
