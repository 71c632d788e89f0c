/** The fields of one form. They show what was submitted, or else what is saved. */
import { type Content, type Html, html } from './html.js'
import { type NameKind, type SuggestionOptions, suggestions } from './suggestions.js'

export interface FieldOptions {
  value?: string | undefined
  hint?: string
  required?: boolean
  placeholder?: string
  type?: 'text' | 'password' | 'number' | 'email' | 'date' | 'datetime-local'
}

/** A value that is its own label, or a value with a label. Boxes and radio buttons can have a hint, too. */
export type FieldChoice = string | readonly [value: string, label: string, hint?: Content]

/** Boxes with labels of more characters stand one below the other. */
const LONG_LABEL = 20

export class FieldBuilder {
  /** What a browser would send for the fields that have been made so far. */
  readonly shown = new URLSearchParams()
  /** The labels of those fields, by their names. */
  readonly labels = new Map<string, string>()
  readonly #typed: URLSearchParams | undefined
  readonly #nextId: () => string

  /** Browsers send nothing for an empty box, so only a whole form can say that one is empty. */
  constructor(submitted: URLSearchParams | undefined, nextId: () => string) {
    this.#typed = submitted?.size ? submitted : undefined
    this.#nextId = nextId
  }

  text(name: string, label: string, options: FieldOptions = {}): Html {
    const { value = '', type = 'text', placeholder } = options
    // Passwords are never sent back to the browser.
    const shown = type === 'password' ? '' : (this.#typed?.get(name) ?? value)
    // Browsers remove line breaks from a field of one line.
    if (shown.includes('\n')) return this.area(name, label, options)
    this.shown.append(name, shown)
    const remembered = type === 'password' ? 'new-password' : 'off'
    return this.#field(
      name,
      label,
      options,
      (common) =>
        html`<input ${common} type="${type}" value="${shown}" maxlength="4000" autocomplete="${remembered}"${placeholder && html` placeholder="${placeholder}"`}>`,
    )
  }

  /** The name of something that exists, with suggestions. */
  choose(
    name: string,
    label: string,
    kind: NameKind,
    options: Omit<FieldOptions, 'type'> & SuggestionOptions = {},
  ): Html {
    const shown = this.#value(name, options.value ?? '')
    return this.#field(name, label, options, (common, id) => {
      const { attributes, list } = suggestions({ id, name, kind }, options)
      return html`<input ${common} value="${shown}" autocomplete="off"${attributes}>${list}`
    })
  }

  /** Text of several lines, over the whole width of the form. */
  area(name: string, label: string, options: FieldOptions & { rows?: number } = {}): Html {
    const shown = this.#value(name, options.value ?? '')
    // The first line break of a text area is not part of its value.
    return this.#field(
      name,
      label,
      options,
      (common) =>
        html`<textarea ${common} rows="${options.rows ?? 4}" spellcheck="false" autocomplete="off">\n${shown}</textarea>`,
    )
  }

  select(name: string, label: string, choices: readonly FieldChoice[], value?: string, hint = ''): Html {
    const { offered, chosen } = this.#one(name, choices, value)
    const options = offered.map(
      ([key, text]) => html`<option value="${key}"${key === chosen && html` selected`}>${text}</option>`,
    )
    return this.#field(name, label, { hint }, (common) => html`<select ${common}>${options}</select>`)
  }

  /** One of a few choices that need a word of explanation. */
  radios(name: string, label: string, choices: readonly FieldChoice[], value?: string): Html {
    const { offered, chosen } = this.#one(name, choices, value)
    return html`<fieldset class="list"><legend>${label}</legend>${offered.map((one) => box('radio', name, one, one[0] === chosen))}</fieldset>`
  }

  check(
    name: string,
    label: string,
    options: { on?: boolean; value?: string; required?: boolean; hint?: string } = {},
  ): Html {
    const { on = false, value = 'yes', required, hint = '' } = options
    const isChecked = this.#typed?.getAll(name).includes(value) ?? on
    if (isChecked) this.shown.append(name, value)
    return box('checkbox', name, [value, label, hint], isChecked, required)
  }

  /** A group of checkboxes that share one name. */
  checks(name: string, label: string, choices: readonly FieldChoice[], on: readonly string[] = []): Html {
    const chosen = this.#typed?.getAll(name) ?? on
    const offered = including(choices, chosen)
    for (const value of chosen) this.shown.append(name, value)
    return html`<fieldset${offered.some(([, label, hint]) => hint || label.length > LONG_LABEL) && html` class="list"`}><legend>${label}</legend>${offered.map((one) => box('checkbox', name, one, chosen.includes(one[0])))}</fieldset>`
  }

  /** Fields that few people need, in a closed section. It is open after a refusal, whose cause may lie in it. */
  more(summary: string, fields: Content, isOpen = false): Html {
    return html`<details class="more"${(isOpen || this.#typed !== undefined) && html` open`}><summary>${summary}</summary><div class="fields">${fields}</div></details>`
  }

  #value(name: string, saved: string): string {
    const shown = this.#typed?.get(name) ?? saved
    this.shown.append(name, shown)
    return shown
  }

  #one(
    name: string,
    choices: readonly FieldChoice[],
    saved: string | undefined,
  ): { offered: LabelledChoice[]; chosen: string } {
    const chosen = this.#value(name, saved ?? including(choices, [])[0]?.[0] ?? '')
    return { offered: including(choices, [chosen]), chosen }
  }

  #field(
    name: string,
    label: string,
    { hint, required }: FieldOptions,
    control: (common: Html, id: string) => Html,
  ): Html {
    const id = this.#nextId()
    this.labels.set(name, label)
    const common = html`id="${id}" name="${name}" autocapitalize="none"${required && html` required`}${hint && html` aria-describedby="${id}-hint"`}`
    return html`<div class="field"><label for="${id}">${label}</label>${control(common, id)}${hint && html`<small id="${id}-hint">${hint}</small>`}</div>`
  }
}

type LabelledChoice = Exclude<FieldChoice, string>

/** A saved value is offered even if it is no choice any more: browsers would drop it, or send another in its place. */
function including(choices: readonly FieldChoice[], values: readonly string[]): LabelledChoice[] {
  const offered = choices.map((one): LabelledChoice => (typeof one === 'string' ? [one, one] : one))
  const others = [...new Set(values)].filter((value) => !offered.some(([key]) => key === value))
  return [...offered, ...others.map((value): LabelledChoice => [value, value])]
}

function box(
  type: 'checkbox' | 'radio',
  name: string,
  [value, label, hint]: LabelledChoice,
  isChecked: boolean,
  required = false,
): Html {
  return html`<label class="check"><input type="${type}" name="${name}" value="${value}"${isChecked && html` checked`}${required && html` required`}> <span>${label}${hint && html` <small>${hint}</small>`}</span></label>`
}
