/** For each kind of fault, the long test that runs in every check (share.ts). A file below `test/` is named without `.test.ts`. */
export const CORE: Readonly<Record<string, string>> = {
  'a format behaves differently in some kind of repository, or at a node': 'formats/matrix',
  'a route of a format lets the wrong caller in': 'access/formats',
  'an endpoint of REST lets the wrong caller in': 'access/rest',
  'a malformed request or package': 'bad-inputs/packages',
  'a damaged input to a reader': 'fuzz/readers',
  'a process is killed': 'faults/crash',
  'a worker dies or hangs': 'faults/workers',
  'a disk is full': 'faults/disk-full',
  'stored bytes are damaged': 'faults/packs',
  'the database goes away': 'faults/postgres',
  'a node is cut off': 'faults/cut-off',
  'a member of the fleet is hostile': 'faults/evil-member',
  'several faults at once, in simulated histories': 'simulation/histories',
  'a backup is restored': 'faults/vault',
  'an upgrade, and the way back': 'operating/downgrade',
  'a guard passes what it has not examined': 'advisories/blind-guards',
}

export const CORE_FILES: readonly string[] = Object.values(CORE).map((name) => `${name}.test.js`)
