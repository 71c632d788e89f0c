/** The source of a run is the owner of files that name none. Some sources are the same for everybody, and so cannot tell two teams apart. */

export const STANDARD_INPUT = '/dev/stdin'
export const SEVERAL_PATHS = 'several paths in '

/** Shells pass `<(command)` as a path such as /dev/fd/63. */
export function isSharedSource(source: string): boolean {
  return source === STANDARD_INPUT || source.startsWith(SEVERAL_PATHS) || /^\/(?:dev|proc\/[^/]+)\/fd\//.test(source)
}
