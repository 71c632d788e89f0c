/**
 * When an image index is blocked, the rule for each of its platforms has a reason that begins with a mark naming the index. Each index has
 * its own rules for its platforms, so lifting one block leaves the others intact.
 */

export function platformMark(index: string): string {
  return `Part of ${index.replace(/(:\w{12})\w+$/, '$1')}: `
}

export function hasPlatformMark(reason: string): boolean {
  return /^Part of sha\d+:\w{12}: /.test(reason)
}
