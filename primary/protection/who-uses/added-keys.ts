/**
 * Tells listeners which packages were added to the table of dependencies, also if the worker that added them dies right after its commit.
 * So the work names its keys before each transaction, and they are passed on when it names the next ones, or has ended in any way.
 */
export interface AddingKeys {
  willAdd(keys: string[]): void | Promise<void>
}

export async function withAddedKeys<T>(
  onAdded: (keys: string[]) => void,
  work: (adding: AddingKeys) => Promise<T>,
): Promise<T> {
  let named: string[] | undefined
  const willAdd = (keys?: string[]): void => {
    if (named) onAdded(named)
    named = keys
  }
  try {
    return await work({ willAdd })
  } finally {
    willAdd()
  }
}
