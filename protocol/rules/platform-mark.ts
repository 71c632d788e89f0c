/**
 * The reason of a rule that blocks a platform with its index begins with a mark that names the index. Each index has its own rules for its
 * platforms, so lifting one block leaves the others whole.
 */

export function platformMark(index: string): string {
  return `Part of ${index.replace(/(:\w{12})\w+$/, '$1')}: `
}

export function hasPlatformMark(reason: string): boolean {
  return /^Part of sha\d+:\w{12}: /.test(reason)
}
