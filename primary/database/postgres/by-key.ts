/**
 * A condition that a row of `record` is the current one of a file, for queries that find files by scope and name. The kind is hidden from
 * the planner, so that only the index of keys fits. Otherwise it takes a repository that its statistics do not know yet for empty, chooses
 * one of the smaller indexes of files, and reads the whole repository for each name.
 */
export const IS_FILE_BY_KEY = `kind = (select 'file') and sub = '' and until is null`
