/** The type of the icon components in commands, menus and search results. */
import type { LucideIcon } from '@lucide/svelte';

export type Icon = LucideIcon;
