/** The functions that start a primary and a node within a test process. The build bundles this file like the program, so that it loads quickly. */
export { startNode } from '../../node/main.js'
export { startPrimary } from '../../primary/main.js'

/** The list that this primary tries sources by, for tests that add one. */
export async function loadSourceKinds() {
  return (await import('../../primary/import/source-kinds.js')).sourceKinds
}
