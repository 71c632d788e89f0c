/** Plain HTML forms, posted to the page that they are on. A refused form shows the reason and keeps the input. */
import type { Visitor } from './console-accounts.js'
import { problemInWords } from './field-problems.js'
import { FieldBuilder } from './fields.js'
import { type Content, type Html, html } from './html.js'
import { csrfField } from './layout.js'
import { problemAlert } from './login.js'
import { queryOf, type RestQuery } from './rest.js'

/** A form that was refused, with the reason and the submitted values. */
export interface RefusedForm {
  /** The form's `do` field, and its `of` field where a page has several forms of one kind. */
  name: string
  of: string
  problem: string
  typed: URLSearchParams
}

export interface FormOptions {
  button: string
  /** Tells several forms of one kind apart. */
  of?: string
  /** Query of the page that shows the form, if the page needs it to show the form again after a refusal. */
  query?: Readonly<Record<string, string>>
  /** Values that the form sends without showing them. */
  hidden?: Readonly<Record<string, string>>
  /** The button is the main one of the page. Default: only that of a form with fields. */
  isMain?: boolean
  /** Accessible name of the button, for users of screen readers. */
  label?: string
  /** Title of a collapsed section around a form that is rarely needed. It is open after a refusal. */
  closed?: string
  /** Title of a collapsed section around a form that cannot be undone. The form also asks for confirmation. */
  danger?: string
}

/** For each form that has one: says in a sentence what the form will do with these values, whatever they are. */
export type FormEffects = Readonly<Record<string, (typed: URLSearchParams) => Content>>

/** Query parameter with which a form asks for its effect, while somebody types. */
export const EFFECT = 'effect'

/** Browsers scroll to the element that has the focus, so that the reason for a refusal is seen on a long page. */
const IN_VIEW = html` tabindex="-1" autofocus`

export class Forms {
  readonly #path: string
  readonly #visitor: Visitor
  readonly #failed: RefusedForm | undefined
  readonly #effects: FormEffects
  #told = false
  #refused: Html | undefined
  #ids = 0

  constructor(path: string, visitor: Visitor, failed: RefusedForm | undefined, effects: FormEffects = {}) {
    this.#effects = effects
    this.#path = path
    this.#visitor = visitor
    this.#failed = failed
  }

  /** The reason for the refusal, unless one of the page's forms has already shown it. */
  get unshownProblem(): Content {
    return !this.#told && problemAlert(this.#failed && problemInWords(this.#failed.problem, new Map()))
  }

  /** Tells whether this form was refused, so that a collapsed section around it can be opened. */
  wasRefused(name: string, of = ''): boolean {
    return this.#failed?.name === name && this.#failed.of === of
  }

  /** Whether the form that was refused is a part of this content. */
  isRefusedIn(content: Content): boolean {
    return this.#refused !== undefined && html`${content}`.text.includes(this.#refused.text)
  }

  /** What was submitted with a form that was refused. */
  typed(name: string): URLSearchParams | undefined {
    return this.#failed?.name === name ? this.#failed.typed : undefined
  }

  form(name: string, options: FormOptions, fields?: (fields: FieldBuilder) => Content): Html {
    const { button, of = '', query, hidden = {}, isMain, label, danger, closed = danger } = options
    const failed = this.wasRefused(name, of) ? this.#failed : undefined
    if (failed) this.#told = true
    const builder = this.#fieldsOf(failed?.typed)
    const content = fields?.(builder)
    const effect = this.#effect(name, new URLSearchParams([...Object.entries(hidden), ...builder.shown]))
    const action = query ? `${this.#path}?${new URLSearchParams(query)}` : this.#path
    const form = html`<form method="post" action="${action}" class="${fields || danger ? 'fields' : 'one'}"${effect?.attributes}${failed && IN_VIEW}>
${problemAlert(failed && problemInWords(failed.problem, builder.labels))}${csrfField(this.#visitor)}<input type="hidden" name="do" value="${name}">${of !== '' && html`<input type="hidden" name="of" value="${of}">`}
${Object.entries(hidden).map(([field, value]) => html`<input type="hidden" name="${field}" value="${value}">`)}${content}${effect?.sentence}${danger && html`<label class="check"><input type="checkbox" name="sure" value="yes" required> I am sure</label>`}
<button${isMain && html` class="main"`}${label === undefined ? undefined : html` aria-label="${label}"`}>${button}</button></form>`
    if (failed) this.#refused = form
    return closed ? html`<details${failed && html` open`}><summary>${closed}</summary>${form}</details>` : form
  }

  /** The form that the buttons of `buttonOf` submit. It stands outside of the part of the page that has the buttons. */
  buttonTarget(name: string): Html {
    return html`<form method="post" action="${this.#path}" id="do-${name}">${csrfField(this.#visitor)}<input type="hidden" name="do" value="${name}"></form>`
  }

  /**
   * Boxes for the rows of a table, and the form that does something to all rows that are chosen (`FormSubmission.chosen`). `query`: of the
   * page, which is shown again after a refusal.
   */
  selection(
    name: string,
    button: string,
    query: RestQuery = {},
  ): { box(value: string, label: string): Html; form: Html } {
    const id = `chosen-${name}`
    const action = `${this.#path}?${queryOf(query)}`.replace(/\?$/, '')
    return {
      box: (value, label) =>
        html`<label class="pick"><input type="checkbox" name="of" value="${value}" form="${id}" aria-label="Choose ${label}"></label>`,
      form: html`<form method="post" action="${action}" id="${id}" class="actions">${csrfField(this.#visitor)}<input type="hidden" name="do" value="${name}"><button>${button} chosen</button></form>`,
    }
  }

  /**
   * A form that sends a file. Its fields come before the file, which is read as it arrives. `data`: attributes for the page's script.
   */
  fileForm(name: string, data: Record<string, string>, fields: (fields: FieldBuilder) => Content): Html {
    const failed = this.wasRefused(name) ? this.#failed : undefined
    if (failed) this.#told = true
    const attributes = Object.entries(data).map(([key, value]) => html` data-${key}="${value}"`)
    return html`<form method="post" action="${this.#path}" enctype="multipart/form-data"${attributes}${failed && IN_VIEW}>
${problemAlert(failed?.problem)}${csrfField(this.#visitor)}<input type="hidden" name="do" value="${name}">${fields(this.#fieldsOf(failed?.typed))}</form>`
  }

  /** A search form: its fields become the query of the page. */
  searchForm(button: string, query: URLSearchParams, fields: (fields: FieldBuilder) => Content): Html {
    return html`<form method="get" action="${this.#path}" class="fields">${fields(this.#fieldsOf(query))}<button>${button}</button></form>`
  }

  /**
   * A search form for the page's `listing`. With scripts, results update while the user types, and only the list is replaced.
   */
  filterForm(button: string, query: URLSearchParams, fields: (fields: FieldBuilder) => Content): Html {
    return html`<form method="get" action="${this.#path}" class="fields" hx-get="${this.#path}" hx-trigger="submit, input delay:300ms" hx-sync="this:replace" hx-target="#list" hx-select="#list" hx-swap="outerHTML" hx-push-url="true">${fields(this.#fieldsOf(query))}<button>${button}</button></form>`
  }

  #fieldsOf(submitted: URLSearchParams | undefined): FieldBuilder {
    return new FieldBuilder(submitted, () => `field-${++this.#ids}`)
  }

  #effect(name: string, shown: URLSearchParams): { attributes: Html; sentence: Html } | undefined {
    const effect = this.#effects[name]
    if (!effect) return undefined
    const id = `effect-${++this.#ids}`
    return {
      attributes: html` hx-post="${this.#path}?${EFFECT}=yes" hx-trigger="input delay:200ms" hx-target="#${id}" hx-validate="false" hx-sync="this:replace" hx-status:4xx="swap:none" hx-status:5xx="swap:none"`,
      sentence: html`<p id="${id}" class="effect" aria-live="polite">${effect(shown)}</p>`,
    }
  }
}

/** A button that submits a form elsewhere on the page (`Forms.buttonTarget`), so that the button itself is the same for all sessions. */
export function buttonOf(name: string, { button, of = '', label, isMain }: FormOptions): Html {
  return html`<button form="do-${name}" name="of" value="${of}"${isMain && html` class="main"`}${label === undefined ? undefined : html` aria-label="${label}"`}>${button}</button>`
}

/** The trimmed value of a field, or undefined if it is empty. */
export function filledValue(form: URLSearchParams, name: string): string | undefined {
  const value = form.get(name)?.trim()
  return value === '' ? undefined : value
}

/** Values that may contain spaces, one on each line. */
export function linesOf(form: URLSearchParams, name: string): string[] {
  const lines = (form.get(name) ?? '').split(/\r?\n/)
  return lines.map((line) => line.trim()).filter((line) => line !== '')
}

/** Values separated by spaces, commas or line breaks. */
export function listOf(form: URLSearchParams, name: string): string[] {
  return form
    .getAll(name)
    .join(' ')
    .split(/[\s,]+/)
    .filter((one) => one !== '')
}
