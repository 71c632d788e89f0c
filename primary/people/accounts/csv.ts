/** Lines of comma-separated values (RFC 4180) that are harmless in a spreadsheet. */

/** Spreadsheets run a cell that begins with one of these characters as a formula, which can send other cells to an attacker. */
const FORMULA = /^[=+\-@\t\r]/

export function csvLine(cells: readonly string[]): string {
  return `${cells.map(cell).join(',')}\r\n`
}

function cell(text: string): string {
  const harmless = FORMULA.test(text) ? `'${text}` : text
  return /[",\r\n]/.test(harmless) ? `"${harmless.replaceAll('"', '""')}"` : harmless
}
