/** Decodes text files as people save them: UTF-8 with or without a byte order mark, UTF-16 with one, and with any line ends. */
import { RegistryError } from './errors.js'

/** Line ends become '\n'. `name`: the file, for the error. Throws `invalid` for anything that is no such text. */
export function decodeSavedText(bytes: Uint8Array, name: string): string {
  const text = decode(bytes, encodingOf(bytes))
  // Zero bytes are in binary files, and in UTF-16 without a mark.
  if (text === undefined || text.includes('\0'))
    throw new RegistryError('invalid', `${name} is no text in UTF-8, or in UTF-16 with a byte order mark`, {
      code: 'not_text',
    })
  // Some programs convert the line ends of Windows a second time.
  return ['\r\r\n', '\r\n', '\r'].reduce((lines, end) => lines.replaceAll(end, '\n'), text)
}

function encodingOf([first, second]: Uint8Array): string {
  if (first === 0xff && second === 0xfe) return 'utf-16le'
  return first === 0xfe && second === 0xff ? 'utf-16be' : 'utf-8'
}

function decode(bytes: Uint8Array, encoding: string): string | undefined {
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes)
  } catch {
    return undefined
  }
}
