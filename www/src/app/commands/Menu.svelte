<script lang="ts">
/**
 * Draws whichever menu is open, at its button or where the pointer was. `menus.ts` makes the
 * entries.
 */
import Check from '@lucide/svelte/icons/check';
import ChevronRight from '@lucide/svelte/icons/chevron-right';
import { DropdownMenu } from 'bits-ui';
import type { Item, OpenMenu } from '../../state/commands/menus';
import { getPage } from '../../state/context';

let { menu }: { menu: OpenMenu } = $props();
const page = getPage();

/** Whether a key opened the menu. Only then does the focus return to the button. */
const openedByKey = page.panel.byKey;
/** The longer list of entries that has replaced the menu's own, as after "All faults". */
let expanded: Item['expandsTo'] = $state.raw();
let list: HTMLElement | undefined = $state();
const shown = $derived(expanded ?? menu.entries);
const columns = $derived(shown.includes('column'));
/**
 * Whether the menu aligns with its button's right edge, as it does in the right half of the window.
 */
const atEnd = $derived(
  menu.at instanceof HTMLElement && menu.at.getBoundingClientRect().right > innerWidth / 2,
);
const anchor = $derived.by(() => {
  const { at } = menu;
  if (at instanceof HTMLElement) return at;
  const box = new DOMRect(at.x, at.y, 0, 0);
  return { getBoundingClientRect: () => box };
});

function select({ run, expandsTo }: Item, event: Event): void {
  void run?.();
  if (expandsTo === undefined) return;
  // The menu stays open, and keeps the focus when the chosen item goes.
  event.preventDefault();
  list?.focus();
  expanded = expandsTo;
}

function close(): void {
  if (page.menu === menu) page.menu = undefined;
}
</script>

{#snippet content(item: Item)}
  {#if item.icon}
    {const Icon = $derived(item.icon)}
    <Icon />
  {/if}
  <span class="name">{item.name}</span>
  {#if item.checked}
    <Check />
  {/if}
{/snippet}

{#snippet choice(item: Item)}
  <DropdownMenu.Item
    class={['menu-item', item.wide && 'wide']}
    disabled={item.disabled ?? false}
    data-tip={item.tip}
    onSelect={(event) => select(item, event)}
  >
    {@render content(item)}
    {#if item.key}
      <kbd>{item.key}</kbd>
    {/if}
  </DropdownMenu.Item>
{/snippet}

{#snippet entries()}
  {#each shown as entry, place (place)}
    {#if entry === 'column'}
      <div class="menu-column"></div>
    {:else if entry === 'line'}
      <DropdownMenu.Separator class="menu-line" />
    {:else if 'heading' in entry}
      <div class="menu-heading">{entry.heading}</div>
    {:else if 'text' in entry}
      <p class="menu-text">{entry.text}</p>
    {:else if entry.entries}
      <DropdownMenu.Sub>
        <DropdownMenu.SubTrigger class="menu-item" disabled={entry.disabled ?? false}>
          {@render content(entry)}
          <ChevronRight />
        </DropdownMenu.SubTrigger>
        <DropdownMenu.SubContent class="menu floats" sideOffset={10} alignOffset={-8}>
          <div class="menu-heading of-sheet">{entry.name}</div>
          {#each entry.entries as choice (choice.name)}
            <DropdownMenu.Item class="menu-item" onSelect={() => void choice.run?.()}>
              {@render content(choice)}
            </DropdownMenu.Item>
          {/each}
        </DropdownMenu.SubContent>
      </DropdownMenu.Sub>
    {:else if entry.before}
      <div class="menu-row">
        <span>{entry.before}</span>
        {@render choice(entry)}
      </div>
    {:else}
      {@render choice(entry)}
    {/if}
  {/each}
{/snippet}

<DropdownMenu.Root open onOpenChange={(open) => !open && close()}>
  <DropdownMenu.Portal>
    <DropdownMenu.Content
      class="menu floats {columns ? 'columns' : ''}"
      customAnchor={anchor}
      align={atEnd ? 'end' : 'start'}
      collisionPadding={12}
      sideOffset={menu.at instanceof HTMLElement ? 8 : 2}
      preventScroll={false}
      aria-label={menu.label}
      onCloseAutoFocus={(event) => {
        event.preventDefault();
        if (menu.at instanceof HTMLElement && openedByKey) menu.at.focus();
      }}
    >
      {#snippet child({ props, wrapperProps })}
        <!-- The menu needs a landmark of its own, and a tab stop because a long one scrolls. -->
        <section {...wrapperProps} aria-label="Menu">
          <div {...props} role="menu" tabindex="0" bind:this={list}>
            <div class="menu-entries">{@render entries()}</div>
          </div>
        </section>
      {/snippet}
    </DropdownMenu.Content>
  </DropdownMenu.Portal>
</DropdownMenu.Root>

<style>
:global(.menu) {
  z-index: 20;
  min-width: 216px;
  max-width: min(376px, calc(100cqw - 24px));
  max-height: var(--bits-dropdown-menu-content-available-height, 90cqh);
  padding: 8px;
  overflow: auto;
  outline: none;
}
:global(.menu.columns) {
  max-width: calc(100cqw - 24px);
}
/* Columns of limited height would overflow to the side, so the menu around them scrolls. */
:global(.menu.columns) > .menu-entries {
  columns: 2;
  column-gap: 8px;
}
.menu-column {
  break-after: column;
}
:global(.menu-item) {
  display: flex;
  align-items: center;
  gap: 10px;
  height: var(--row);
  padding: 0 10px 0 12px;
  border-radius: 10px;
  cursor: pointer;
  outline: none;
  white-space: nowrap;
  user-select: none;
}
:global(.menu-item.wide) {
  column-span: all;
  margin-top: 8px;
  box-shadow: 0 -5px 0 -4px var(--line);
}
:global(.menu-item[data-highlighted]) {
  background: var(--hover);
}
:global(.menu-item[data-disabled]) {
  color: var(--faint);
  cursor: default;
}
:global(.menu-item > svg) {
  color: var(--soft);
}
.name {
  flex: 1;
  min-width: 0;
  overflow: hidden;
  text-overflow: ellipsis;
}
:global(.menu-heading) {
  padding: 10px 12px 4px;
  font-size: 12px;
  font-weight: 600;
  color: var(--soft);
}
.menu-text {
  padding: 8px 12px 6px;
}
.menu-row {
  display: flex;
  align-items: center;
  justify-content: space-between;
  gap: 12px;
  padding: 0 12px 6px;
}
.menu-row > span {
  color: var(--soft);
}
.menu-row > :global(.menu-item) {
  background: var(--card);
  box-shadow: inset 0 0 0 1px var(--line);
}
.menu-row > :global(.menu-item > svg) {
  display: none;
}
:global(.menu-line) {
  height: 1px;
  margin: 8px 12px;
  background: var(--line);
}
/* A sheet may cover the entry that opened it. */
:global(.of-sheet) {
  display: none;
}
/* On phones, menus are sheets at the bottom. */
@media (max-width: 699px) {
  :global([data-bits-floating-content-wrapper]:has(> .menu)) {
    position: fixed !important;
    inset: auto 0 0 !important;
    min-width: 0 !important;
    transform: none !important;
  }
  :global(.menu.floats) {
    max-width: none;
    max-height: 80cqh;
    padding: 12px 8px;
    border-radius: 20px 20px 0 0;
  }
  :global(.menu kbd) {
    display: none;
  }
  :global(.of-sheet) {
    display: block;
  }
}
@media (max-height: 499px) {
  :global(.menu.columns) > .menu-entries {
    columns: auto;
  }
}
</style>
