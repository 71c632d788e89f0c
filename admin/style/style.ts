/**
 * The console's style sheet. It is served as a separate file because the content security policy forbids inline styles. Here: colours, text and
 * controls, and the frame around every page.
 */
import { CHARTS } from './charts.js'
import { MANUAL } from './manual.js'
import { NODES } from './nodes.js'
import { OPERATIONS } from './operations.js'
import { PACKAGES } from './packages.js'
import { PEOPLE } from './people.js'
import { PROTECTION } from './protection.js'
import { REPOSITORIES } from './repositories.js'
import { SEARCH } from './search.js'

export const STYLE = `
:root {
  color-scheme: light dark;
  --ground: #f7f6f3; --card: #fff; --raised: #efede8; --ink: #1f2328; --soft: #5c6268; --line: #dfdbd3; --field: #8a8f94;
  --accent: #286554; --accent-ground: #e3efea; --on-accent: #fff;
  --good: #1b6e45; --bad: #a8322a; --wait: #7a5c0a;
  --good-ground: #e4f2ea; --bad-ground: #fbe9e7; --wait-ground: #f8efd6;
  --radius: .5rem; --mono: ui-monospace, SFMono-Regular, Menlo, Consolas, monospace;
  font: 100%/1.5 system-ui, -apple-system, "Segoe UI", Roboto, "Noto Sans", sans-serif;
}
@media (prefers-color-scheme: dark) {
  :root {
    --ground: #14171a; --card: #1c2024; --raised: #262b30; --ink: #e7e5e0; --soft: #a3aab1; --line: #31373d; --field: #737b83;
    --accent: #84cbb6; --accent-ground: #203831; --on-accent: #0f1f1a;
    --good: #6fcf9f; --bad: #f4978f; --wait: #e0be62;
    --good-ground: #1a3226; --bad-ground: #3c2220; --wait-ground: #352c14;
  }
}
* { box-sizing: border-box; }
[hidden] { display: none !important; }
body { margin: 0; background: var(--ground); color: var(--ink); -webkit-text-size-adjust: 100%; }
a { color: var(--accent); text-decoration-thickness: .06em; text-underline-offset: .18em; }
a:hover { text-decoration-thickness: .12em; }
:focus-visible { outline: 2px solid var(--accent); outline-offset: 2px; border-radius: .2rem; }
form:focus-visible { outline: none; }
::selection { background: var(--accent); color: var(--on-accent); }

h1, h2, h3 { line-height: 1.25; letter-spacing: -.01em; text-wrap: balance; overflow-wrap: anywhere; }
h1 { font-size: 1.6rem; font-weight: 650; letter-spacing: -.02em; margin: 0 0 1rem; }
h2 { font-size: 1.1rem; font-weight: 650; margin: 0 0 .6rem; }
h3 { font-size: 1rem; font-weight: 650; margin: 0 0 .5rem; }
p, ul, ol, pre, dl { margin: 0 0 1rem; }
code, pre, kbd { font-family: var(--mono); font-size: .875em; }
small { font-size: .85em; font-weight: 400; }
small, .note { color: var(--soft); }
.note { font-size: .875rem; }
section { margin: 0 0 2.25rem; }
section > :last-child { margin-bottom: 0; }
:is(.scroll, .pager, .empty, form, #list, dl) + :is(h2, h3, section) { margin-top: 2.25rem; }

.scroll { overflow-x: auto; background: var(--card); border: 1px solid var(--line); border-radius: var(--radius); margin: 0 0 1rem; }
table { width: 100%; border-collapse: collapse; font-variant-numeric: tabular-nums; font-size: .9375rem; }
caption { text-align: left; }
th, td { padding: .55rem .9rem; text-align: left; vertical-align: baseline; }
thead th { color: var(--soft); font-size: .8125rem; font-weight: 600; white-space: nowrap; background: var(--raised); }
thead a { color: inherit; }
tbody tr { border-top: 1px solid var(--line); }
tbody tr:hover { background: color-mix(in srgb, var(--raised) 45%, transparent); }
tbody th { font-weight: 600; min-width: 8rem; max-width: 40rem; overflow-wrap: break-word; }
tbody th > small:last-child:not(:first-child) { display: block; }
thead td { background: var(--raised); }
time { white-space: nowrap; }
td { overflow-wrap: break-word; }
td.number, th.number { text-align: right; white-space: nowrap; }
td code { overflow-wrap: anywhere; }
td .state, td button { white-space: nowrap; }
td:last-child:has(form) { text-align: right; }
.format { display: inline-flex; align-items: center; gap: .45rem; white-space: nowrap; }
.format svg { flex: none; font: 700 10px var(--mono); }
.heading { display: flex; flex-wrap: wrap; align-items: baseline; justify-content: space-between; gap: .5rem 1rem; margin: 0 0 1rem; }
.heading h1 { margin: 0; }
.orders { display: flex; flex-wrap: wrap; gap: .3rem; margin: 0 0 .8rem; font-size: .875rem; }
.orders a { padding: .15rem .7rem; border-radius: 1rem; color: inherit; text-decoration: none; background: var(--raised); }
.orders a[aria-current] { background: var(--accent-ground); color: var(--accent); font-weight: 600; }
td .actions { justify-content: end; margin: 0; flex-wrap: nowrap; }
td .actions summary { white-space: nowrap; }
td details, td details > form { border: 0; background: none; margin: 0; padding: 0; text-align: left; }
td summary { padding: 0; white-space: nowrap; }
.subject { min-width: 16rem; }

button, .way { display: inline-block; font: inherit; font-size: .9375rem; font-weight: 500; line-height: 1.4; color: var(--ink); background: var(--card); border: 1px solid var(--field); border-radius: .4rem; padding: .4rem .9rem; cursor: pointer; text-decoration: none; }
button:hover, .way:hover { border-color: var(--accent); color: var(--accent); }
button:disabled { opacity: .6; cursor: default; }
form.fields[method=post] > button, .entry form > button, button.main, .way.main { color: var(--on-accent); background: var(--accent); border-color: var(--accent); }
form.fields[method=post] > button:hover, .entry form > button:hover, button.main:hover, .way.main:hover { filter: brightness(1.12); color: var(--on-accent); }
details > form.fields[method=post]:has([name=sure]) > button { background: var(--bad); border-color: var(--bad); color: var(--card); }
td :is(button, .way) { padding: .15rem .6rem; font-size: .875rem; }

input, select, textarea { font: inherit; color: var(--ink); background: var(--card); border: 1px solid var(--field); border-radius: .4rem; padding: .4rem .6rem; max-width: 100%; }
input[type=checkbox], input[type=radio] { width: 1.05rem; height: 1.05rem; margin: 0; padding: 0; accent-color: var(--accent); }
::placeholder { color: var(--soft); opacity: 1; }
/* A form has one column, as wide as its content needs. A filter is a row above its list. */
form.fields, .more > .fields { display: grid; justify-items: start; gap: .9rem; margin: 0 0 1rem; }
form.fields > * { margin: 0; }
.field { display: grid; gap: .25rem; width: min(100%, 30rem); min-width: 0; font-size: .875rem; }
.field:has(> textarea) { width: min(100%, 48rem); }
.field > textarea { font: .875rem/1.5 var(--mono); resize: vertical; }
/* While names are offered, the visitor is probably on the way to one of them. */
.known:not(:has(small)), :focus + .known:has(option) { position: absolute; visibility: hidden; }
.known small { color: var(--wait); }
details.more { justify-self: stretch; border: 0; background: none; }
.more > summary { width: fit-content; padding: .2rem 0; color: var(--accent); font-size: .9375rem; }
details.more > .fields { margin: .6rem 0 0; }
.effect { max-width: 48rem; padding: .6rem .9rem; border-left: 3px solid var(--accent); border-radius: 0 .4rem .4rem 0; background: var(--accent-ground); overflow-wrap: anywhere; }
.effect:empty { display: none; }
.field > label, fieldset legend { font-weight: 500; padding: 0; }
.field small { line-height: 1.35; font-size: .8125rem; }
.field > :is(input, select, textarea) { width: 100%; }
.field > :is(input, select) { font-size: 1rem; }
.field > select { width: auto; justify-self: start; }
.field > input[type=number] { max-width: 12rem; }
.field > :is(input[type=date], input[type=datetime-local]) { width: auto; justify-self: start; }
form.fields[method=get], [method=get] .more > .fields { display: flex; flex-wrap: wrap; align-items: end; }
form.fields[method=get] .field { width: auto; flex: 0 1 14rem; }
form.fields[method=get] .field > select { width: 100%; }
[method=get] > details.more { order: 1; margin-bottom: .3rem; }
[method=get] > details.more[open] { flex-basis: 100%; }
.panel { background: var(--card); border: 1px solid var(--line); border-radius: var(--radius); padding: 1rem; }
form.one { display: inline; }
label.check { display: inline-flex; align-items: start; gap: .5rem; min-height: 1.6rem; max-width: 48rem; font-size: .9375rem; }
label.check input { flex: none; margin-top: .2rem; }
label.check small { display: block; }
fieldset { border: 0; padding: 0; margin: 0; min-width: 0; display: flex; flex-wrap: wrap; gap: .1rem 1.1rem; font-size: .875rem; }
fieldset legend { margin-bottom: .3rem; }
fieldset.list { display: grid; gap: .35rem; }
.actions { display: flex; flex-wrap: wrap; gap: .5rem; margin: 0 0 1rem; }

details { background: var(--card); border: 1px solid var(--line); border-radius: var(--radius); margin: 0 0 .6rem; }
summary { padding: .55rem .9rem; cursor: pointer; border-radius: var(--radius); }
summary:hover { color: var(--accent); }
details > :not(summary), :where(main, section) > details > form.fields { margin: .3rem .9rem .9rem; }
pre { padding: .75rem .9rem; overflow-x: auto; background: var(--raised); border-radius: .4rem; line-height: 1.55; tab-size: 4; }
p code, li code { overflow-wrap: anywhere; }
kbd { padding: .05rem .4rem; border: 1px solid var(--line); border-bottom-width: 2px; border-radius: .3rem; background: var(--card); color: var(--soft); }

.facts { display: grid; grid-template-columns: repeat(auto-fill, minmax(min(100%, 9rem), 1fr)); gap: .9rem 1.5rem; margin: 0 0 1.75rem; }
.facts dt { color: var(--soft); font-size: .8125rem; }
.facts time { white-space: normal; }
.facts dd { margin: 0; overflow-wrap: anywhere; }
.figures { display: grid; grid-template-columns: repeat(auto-fit, minmax(min(100%, 13rem), 1fr)); gap: .9rem; }
.figures > div, .card { background: var(--card); border: 1px solid var(--line); border-radius: var(--radius); padding: .9rem 1rem; }
.figures :is(h2, h3) { margin: 0; font-size: .8125rem; font-weight: 500; letter-spacing: 0; color: var(--soft); }
.value { margin: .1rem 0; font-size: 1.4rem; font-weight: 650; line-height: 1.3; letter-spacing: -.01em; font-variant-numeric: tabular-nums; }
.figures .note { margin: 0; font-size: .8125rem; }

.state::before { content: ''; display: inline-block; width: .55em; height: .55em; margin-right: .45em; border-radius: 50%; background: var(--soft); }
.state.online::before { background: var(--good); }
.state.offline::before { background: var(--bad); }
.state.pending::before { background: var(--wait); }
.tag { display: inline-block; padding: 0 .5em; border-radius: 1em; font-size: .8125rem; line-height: 1.6; background: var(--raised); color: var(--ink); white-space: nowrap; text-decoration: none; }
.tag.good { background: var(--good-ground); color: var(--good); }
.tag.bad { background: var(--bad-ground); color: var(--bad); }
.tag.wait { background: var(--wait-ground); color: var(--wait); }
meter::-webkit-meter-optimum-value { background: var(--accent); }
meter { width: 5rem; height: .8rem; vertical-align: middle; margin-right: .4rem; }

.said, .problem, .notice { padding: .6rem .9rem; border-radius: .4rem; margin: 0 0 1rem; overflow-wrap: anywhere; }
.said { background: var(--good-ground); color: var(--good); }
.problem { background: var(--bad-ground); color: var(--bad); }
.notice { background: var(--wait-ground); color: var(--wait); }
.empty { margin: 0 0 1rem; padding: 1.4rem 1rem; border: 1px dashed var(--field); border-radius: var(--radius); color: var(--soft); text-align: center; }

.tabs { display: flex; gap: .2rem; margin: 0 0 1.25rem; border-bottom: 1px solid var(--line); overflow-x: auto; }
.tabs a { flex: none; padding: .5rem .8rem; color: var(--soft); text-decoration: none; border-bottom: 2px solid transparent; }
.tabs a:hover { color: var(--ink); }
.tabs a:focus-visible { outline-offset: -2px; }
.tabs a[aria-current] { color: var(--ink); font-weight: 600; border-color: var(--accent); }
.pager { display: flex; gap: 1.25rem; padding: 0 0 1rem; }

.entry { max-width: 26rem; margin: 2rem auto; background: var(--card); border: 1px solid var(--line); border-radius: var(--radius); padding: 1.5rem; }
.entry form { display: grid; gap: .9rem; margin: 0 0 .9rem; }
.entry label { display: grid; gap: .25rem; font-size: .875rem; font-weight: 500; }
.entry input { font-size: 1rem; font-weight: 400; }
.ways { list-style: none; padding: 0; display: grid; gap: .5rem; text-align: center; }
.ways .way { display: block; }
.secret { font-size: 1.1rem; letter-spacing: .05em; }
.once { white-space: pre-wrap; overflow-wrap: anywhere; user-select: all; border: 1px solid var(--line); }

/* On phones, each row of a table is a card. */
@media (max-width: 40rem) {
  h1 { font-size: 1.35rem; }
  .scroll.dense { border: 0; background: none; overflow: visible; }
  .dense table, .dense tbody { display: block; }
  .dense thead :is(th, td):not(:has(a)) { position: absolute; clip-path: inset(50%); width: 1px; height: 1px; overflow: hidden; }
  .dense thead, .dense thead tr { display: flex; flex-wrap: wrap; gap: .3rem; }
  .dense thead th:has(a) { margin-bottom: .6rem; padding: .25rem .7rem; border-radius: 1rem; }
  .dense tbody tr { display: grid; grid-template-columns: minmax(0, 1fr); gap: .15rem; margin: 0 0 .6rem; padding: .7rem .9rem; background: var(--card); border: 1px solid var(--line); border-radius: var(--radius); }
  .dense tbody :is(th, td) { display: flow-root; padding: 0; min-width: 0; text-align: left; }
  .dense time { white-space: normal; }
  .dense tbody td[data-label] { padding-left: 7rem; }
  .dense td[data-label]::before { content: attr(data-label); float: left; width: 6.6rem; margin: .1rem 0 0 -7rem; color: var(--soft); font-size: .8125rem; white-space: normal; }
  .dense tbody :is(td:empty, td.none) { display: none; }
  .dense td .actions { justify-content: start; flex-wrap: wrap; margin-top: .3rem; }
  .dense td:last-child:has(form) { text-align: left; }
  .subject { min-width: 0; }
  form.fields[method=get] .field { flex: 1 1 8rem; }
}
@media (prefers-reduced-motion: no-preference) { button, a, summary { transition: color .12s, border-color .12s, background .12s; } }

/* The frame around every page: header with search, navigation and footer. On narrow screens the navigation is a popover that the header's button opens, which needs no script. */
body { display: flex; flex-direction: column; min-height: 100dvh; }
.top { display: flex; flex-wrap: wrap; align-items: center; gap: .6rem 1rem; min-height: 3.9rem; padding: .6rem 1rem; background: var(--card); border-bottom: 1px solid var(--line); }
.brand { display: flex; align-items: center; gap: .5rem; min-height: 2rem; color: var(--accent); text-decoration: none; font-size: 1.2rem; font-weight: 700; letter-spacing: -.02em; }
.brand span { color: var(--ink); }
.find { position: relative; flex: 1 1 16rem; min-width: 0; max-width: 40rem; }
.find input { width: 100%; padding-right: 2.4rem; background: var(--ground); }
.find kbd { position: absolute; right: .6rem; top: 50%; transform: translateY(-50%); pointer-events: none; }
.find input:focus + kbd { visibility: hidden; }
.viewer { display: flex; align-items: center; gap: .75rem; margin-left: auto; min-width: 0; font-size: .875rem; color: var(--soft); }
.viewer .help { padding: .25rem 0; }
.viewer p { margin: 0; overflow: hidden; text-overflow: ellipsis; white-space: nowrap; }
.viewer p a { color: var(--ink); font-weight: 600; }
.hidden { position: absolute; clip-path: inset(50%); width: 1px; height: 1px; overflow: hidden; }
.viewer button, .viewer .way { font-size: .875rem; padding: .25rem .7rem; white-space: nowrap; }
.skip { position: absolute; left: -100rem; padding: .5rem 1rem; background: var(--card); z-index: 2; }
.skip:focus { left: .5rem; top: .5rem; }

main { flex: 1; width: 100%; max-width: 92rem; min-width: 0; margin: 0 auto; padding: 1.25rem 1rem 2.5rem; }
.trail ol { display: flex; flex-wrap: wrap; gap: .1rem .45rem; list-style: none; margin: 0 0 .35rem; padding: 0; font-size: .875rem; color: var(--soft); }
.trail li { overflow-wrap: anywhere; }
.trail li + li::before { content: '/'; margin-right: .45rem; color: var(--field); }
.trail a { color: inherit; }
.foot { padding: 1rem; border-top: 1px solid var(--line); color: var(--soft); font-size: .8125rem; text-align: center; }
.foot p { margin: 0; }

.areas > ul { list-style: none; margin: 0; padding: 0; }
.areas a, .shortcuts a { display: block; padding: .35rem .7rem; border-radius: .4rem; color: var(--ink); text-decoration: none; font-size: .9375rem; white-space: nowrap; }
.areas a:hover, .shortcuts a:hover { background: var(--raised); }
.areas a[aria-current] { background: var(--accent-ground); color: var(--accent); font-weight: 600; }
.areas > ul > li, .own { position: relative; min-width: 0; }
ul.shortcuts { display: none; position: absolute; top: 100%; left: 0; z-index: 3; min-width: 11rem; margin: 0; padding: .35rem; list-style: none; background: var(--card); border: 1px solid var(--line); border-radius: var(--radius); box-shadow: 0 .5rem 1.5rem rgb(0 0 0 / .15); }
.own .shortcuts { left: auto; right: 0; }
.own p { padding: .35rem 0; }
@media (hover: hover) and (min-width: 72rem) { :hover > .shortcuts:not([hidden]) { display: block; } }

@media (max-width: 71.99rem) {
  .areas { border: 1px solid var(--line); border-radius: var(--radius); background: var(--card); padding: 1rem; width: min(24rem, 100vw - 2rem); box-shadow: 0 1rem 3rem rgb(0 0 0 / .3); }
  .areas::backdrop { background: rgb(0 0 0 / .35); }
  .areas a { padding: .6rem .7rem; }
}
@media (max-width: 40rem) {
  .top { gap: .6rem .75rem; }
  .brand { flex: none; }
  .viewer { flex: 1 1 55%; justify-content: end; }
  .menu, .find { order: 1; }
  .find { flex-basis: 12rem; }
  .find kbd { display: none; }
}
@media (min-width: 72rem) {
  .menu { display: none; }
  .top { padding: .5rem max(1.5rem, calc((100% - 92rem) / 2 + 1.5rem)); }
  .areas[popover] { display: block; position: static; inset: auto; width: auto; height: auto; margin: 0; padding: 0; border: 0; background: none; overflow: visible; }
  .areas > ul { display: flex; }
  .areas > ul > li > a { padding-inline: .5rem; }
  .find { flex-basis: 8rem; }
  main { padding: 1.5rem 1.5rem 3rem; }
}
${SEARCH}${PACKAGES}${REPOSITORIES}${NODES}${PEOPLE}${OPERATIONS}${CHARTS}${PROTECTION}${MANUAL}`
