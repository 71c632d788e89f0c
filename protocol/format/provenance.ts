/**
 * How a file was built, as told by an attestation that was published with it. Cairn checks what can be checked without knowing which
 * authorities to trust; clients check the rest.
 */
import type { RecordedFile } from '../contract/records/files.js'

export interface Provenance {
  /** The identity in the certificate: the address of a workflow, or an e-mail address. */
  signer?: string
  /** URL of the source repository. */
  repository?: string
  commit?: string
  /**
   * `signature`: the attestation is about this file, and signed with the key of its certificate. `file`: it is about this file. `nothing`:
   * neither is true.
   */
  checked: 'signature' | 'file' | 'nothing'
}

export interface ProvenanceSupport {
  /** The path of the file that an attestation at `path` is about. undefined: there is no attestation at such a path. */
  subjectOf(path: string): string | undefined
  /** Never throws, whatever the document contains. */
  read(
    document: string,
    about: { file: RecordedFile; package: string; version: string },
  ): Provenance | Promise<Provenance>
}
