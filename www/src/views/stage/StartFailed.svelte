<script lang="ts">
/**
 * The error that replaces `Stage` if the core or its worker did not load. `reason` is in the
 * browser's words.
 */

let { reason }: { reason: string } = $props();
</script>

<div role="alert">
  <h1>Flotilla can't start</h1>
  <p>The simulation didn't load. Check your connection, and try again.</p>
  <p class="soft small">{reason}</p>
  <!-- A reload also helps if the host has a newer version, and no longer the files of this one. -->
  <button class="solid" onclick={() => location.reload()}>Try again</button>
</div>

<style>
div {
  display: grid;
  place-content: center;
  justify-items: center;
  gap: 8px;
  height: 100%;
  padding: 16px;
  overflow-wrap: anywhere;
  text-align: center;
}
button {
  margin-top: 8px;
}
</style>
