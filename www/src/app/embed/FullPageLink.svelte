<script lang="ts">
/** The link in an embedded frame that opens its run in the full page. */
import { getPage } from '../../state/context';

const { scenarios } = getPage();

/** Updates the link right before it is used, because it contains the moment shown. */
function update(event: Event & { currentTarget: HTMLAnchorElement }): void {
  event.currentTarget.href = scenarios.link();
}
</script>

<a
  class="soft"
  href="../../embed"
  target="_blank"
  rel="noopener"
  onpointerdown={update}
  onfocus={update}
  onclick={update}
>
  Open in Flotilla
</a>

<style>
a {
  font-size: 14px;
  white-space: nowrap;
}
</style>
