<script lang="ts">
import { getPage } from '../state/context';
import Tips from '../ui/Tips.svelte';
import SpeedMenu from '../views/time/SpeedMenu.svelte';
import Keys from './commands/Keys.svelte';
import Menu from './commands/Menu.svelte';
import Palette from './commands/Palette.svelte';
/**
 * The menus, dialogs and tips above the page. They and their library are one chunk, loaded after
 * the first frame.
 */
import Panic from './Panic.svelte';

const page = getPage();
</script>

{#if page.menu || page.speedMenuAt}
  <div class="backdrop"></div>
{/if}
{#if page.menu}
  {#key page.menu}
    <Menu menu={page.menu} />
  {/key}
{/if}
{#if page.speedMenuAt}
  <SpeedMenu at={page.speedMenuAt} />
{/if}
{#if page.finding}
  <Palette />
{/if}
{#if page.help}
  <Keys />
{/if}
{#if page.session.panic}
  <Panic panic={page.session.panic} />
{/if}
<Tips />

<style>
/* A tap beside a menu only closes it. */
.backdrop {
  position: fixed;
  inset: 0;
  z-index: 19;
}
@media (pointer: fine) {
  .backdrop {
    display: none;
  }
}
</style>
