/**
 * The machine's own certificate authorities, as variables for a process that downloads from its registries. Other processes of a test do not
 * inherit them (runner/together.ts), because reading a system's whole list takes longer than the rest of Node's start.
 */
export const MACHINE_AUTHORITIES: NodeJS.ProcessEnv = { NODE_EXTRA_CA_CERTS: process.env.NODE_EXTRA_CA_CERTS }
