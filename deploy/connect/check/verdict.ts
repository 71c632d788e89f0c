/** What the check says about one source of a client. */
export interface SourceVerdict {
  state: 'ok' | 'elsewhere' | 'unusable' | 'unknown'
  node?: string
  detail?: string
}
