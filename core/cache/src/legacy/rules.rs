//! The rules by which earlier levels apply entries.
//!
//! Any data directory may end in entries of an old level, and all servers must get the same result
//! from them. So these rules stay for good, down to the texts of errors and the cost of work. Code
//! asks for a rule by its name, with [`Keyspace::follows`](crate::Keyspace::follows) or
//! [`OldRule::holds_at`], and only this table knows its level.
//!
//! Commands and settings that a level adds are not listed here. Their rows name that level, in the
//! table of Redis commands and in `config/table.rs`.

use flotilla_types::Level;

/// Declares [`OldRule`]. Each group has the rules that its level has ended.
macro_rules! old_rules {
    ($(until $level:path { $($(#[doc = $doc:literal])+ $rule:ident,)+ })+) => {
        /// A way of applying entries that a later level has changed.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum OldRule {
            $($($(#[doc = $doc])+ $rule,)+)+
        }

        impl OldRule {
            /// Returns the first level without this rule.
            #[must_use]
            #[inline]
            pub const fn ended_by(self) -> Level {
                match self {
                    $($(OldRule::$rule)|+ => $level,)+
                }
            }
        }
    };
}

old_rules! {
    until Level::TWO {
        /// Each server applies entries with its own settings. The state has neither settings nor a
        /// calendar, ignores `maxmemory`, and has no policy that refuses writes.
        LocalSettings,
    }
    until Level::THREE {
        /// `capacity_bytes` can't be `auto`.
        NoAutoCapacity,
        /// `batch_operations` is at most 65,536.
        SmallBatches,
        /// The learned policy has no parameters, so they are refused as unknown settings.
        NoPolicyParameters,
        /// All of the usage history counts towards `maxmemory`.
        AllHistoryCounts,
        /// No write may exceed a memory limit, and scripts and transactions evict as they go.
        NoExcess,
        /// Only `found_bytes` limits the replies of one step.
        LargeSteps,
        /// An error doesn't name the setting whose limit was reached.
        ErrorsOmitSetting,
        /// Floats in replies, and numbers that scripts pass to commands, follow C's `%.17g`.
        PrintfFloats,
        /// HSCAN lacks the option NOVALUES.
        NoScanWithoutValues,
        /// A stream has only its entries: no groups, and no record of those that were removed.
        NoStreamRecords,
        /// Scripts run only in the log, even if they only read.
        NoReadingScripts,
        /// Each call of a script pays for compiling it, even within one entry.
        EachCallCompiles,
        /// Scripts can't call INFO or WAIT.
        NoServerCommandsInScripts,
        /// Scripts lack the global `server`.
        NoServerGlobal,
        /// Lua pays for the whole length of two strings that it compares, wherever they differ.
        ComparisonsCostFullLength,
    }
    until Level::FOUR {
        /// There is no policy `volatile-lru`.
        NoVolatileLru,
        /// The replies that sessions remember count towards `maxmemory`.
        SessionsCountAsMemory,
        /// Looking up a key for the condition of a write doesn't count as a use of it.
        ConditionsAreNoUse,
        /// A script or a transaction evicts at its end, even if it has written nothing.
        ReadsEvict,
    }
    until Level::FIVE {
        /// A command that touches a part of a string counts all of it, as work and as written.
        PartsCountAsWhole,
        /// A value in the reply to a write costs no work.
        WriteRepliesAreFree,
    }
    until Level::SIX {
        /// Any number is a cursor, so a truncated one, or one of level 1, restarts its scan.
        UncheckedCursors,
        /// The errors for CLUSTER, SAVE and some other commands of Redis say only "unknown".
        FewHintsForUnknownCommands,
        /// Even the highest `ttl_max` is a limit.
        TtlAlwaysLimited,
    }
    until Level::SEVEN {
        /// Small collections lack Redis's compact encodings, and the order of their items.
        NoCompactCollections,
        /// SMOVE adds the member before it removes it, and is not atomic.
        MoveAddsFirst,
    }
    until Level::EIGHT {
        /// Small collections count as much memory for each item as large ones.
        NoDenseCollections,
        /// The error for a cursor that Lua has rounded gives no advice.
        RoundedCursorsUnexplained,
        /// EXISTS counts no hits or misses, because it can't be told from a blocking command's
        /// probe.
        ExistsUncounted,
    }
    until Level::NINE {
        /// A dense collection has lower limits on its items. The end of this rule widens them also
        /// for collections that are dense already.
        NarrowDenseCollections,
        /// Unpacking a dense collection, or sorting one for ZSCAN, costs no work.
        UnpackingIsFree,
        /// COMMAND DOCS words some summaries differently.
        FormerSummaries,
    }
    until Level::ELEVEN {
        /// Cache misses of the processor, and copying the elements of a reply, cost no work.
        MemoryAccessIsFree,
        /// A pattern on which the matcher gives up fails the command only if that runs out of work.
        UndecidedPatternsPass,
        /// A script may pass a command words that exceed `value_bytes`, such as a long member.
        ScriptsPassLongWords,
    }
}

impl OldRule {
    /// Tells whether the entries of `level` are applied by this rule.
    #[must_use]
    #[inline]
    pub fn holds_at(self, level: Level) -> bool {
        level < self.ended_by()
    }
}
