/** A range of an OSV advisory, with versions on both sides of it. Choose versions that only the ecosystem's own order sorts correctly. */
export interface AdvisoryRange {
  /** The ecosystem as OSV names it, such as `PyPI` or `Debian:12`. */
  ecosystem: string
  /** The events of the range, such as `introduced:1.0 fixed:1.10`. */
  events: string
  affected: string[]
  clear: string[]
}
