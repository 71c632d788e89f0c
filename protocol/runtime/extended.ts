/**
 * A copy of an object with more fields, for code that runs for every publish or every row. In Node.js 20, `{ ...base, field }` gives each
 * object a hidden class of its own, so it is slow to create, and slows down every function that reads it. A literal that names its fields
 * first and ends with the spread is as good as this function, where the order of the fields does not matter.
 */
export function extended<Base extends object, More extends object>(base: Base, more: More): Base & More {
  return Object.assign({}, base, more)
}
