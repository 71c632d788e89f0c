/** An empty backup of the year 2020 with an undamaged manifest, for tests of the alarms about late backups. */
import { Vault } from '../../primary/backups/vault.js'

export async function addOldBackup(place: string): Promise<void> {
  const vault = await Vault.open(place, [])
  const at = '2020-01-01T00:00:00.000Z'
  const made = { cairn: '1', fleet: 'fleet', key: '0'.repeat(16), at, fullAt: at }
  const position = { epoch: 1, number: 1, leaf: '', reached: { checkpoint: { epoch: 1, number: 0 }, audit: 0 } }
  const contents = { without: [], migrations: [], tables: [], blobs: { count: 0, bytes: 0, lists: [] } }
  await vault.add({ layout: 2, reason: 'schedule', ...made, ...position, ...contents, keys: await vault.addList([]) })
  await vault.close()
}
