/**
 * A condition that a column has one of the texts in a parameter, for lists that may name thousands of repositories. It only filters, by a
 * hash table. With `= any(…)`, a prepared statement takes the list for a short one, and may read all rows of these repositories.
 */
export function isAmong(column: string, parameter: string): string {
  return `(${column} in (select unnest(${parameter}::text[]))) is true`
}
