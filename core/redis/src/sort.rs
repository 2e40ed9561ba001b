//! SORT and SORT_RO: the members of a list, a set or a sorted set, in the order of their own values
//! or of other keys'.

use crate::arguments::{Error, Options, Outcome, float, integer};
use crate::collections::{FIND_WORK, VISIT_WORK, bulk, listed};
use crate::interpreter::check_reply_size;
use crate::lists::End;
use crate::resp::Value;
use bytes::Bytes;
use core::cmp::Ordering;
use flotilla_cache::{Collection, ItemRef, Keyspace, Kind, Refusal};

/// The work charged for each member, in each of the log₂ n rounds of a sort.
const COMPARE_WORK: u64 = 2;

/// The argument of BY or GET.
#[derive(Clone, Copy)]
enum Pattern<'a> {
    /// `#`, which stands for the member itself.
    Member,
    /// A pattern without `*`, which finds nothing.
    Nothing,
    /// `before*after`, or `before*after->field`.
    Key {
        before: &'a [u8],
        after: &'a [u8],
        field: Option<&'a [u8]>,
    },
}

impl<'a> Pattern<'a> {
    fn read(word: &'a [u8]) -> Pattern<'a> {
        let Some(star) = word.iter().position(|byte| *byte == b'*') else {
            return Pattern::Nothing;
        };
        let rest = &word[star + 1..];
        // The window of 3 accepts `->` only if a field name follows.
        let arrow = rest.windows(3).position(|window| window.starts_with(b"->"));
        Pattern::Key {
            before: &word[..star],
            after: &rest[..arrow.unwrap_or(rest.len())],
            field: arrow.map(|arrow| &rest[arrow + 2..]),
        }
    }

    /// Looks up the value that the pattern names for a member. A key of another type counts as
    /// absent.
    fn find<'k>(self, keyspace: &'k Keyspace<'_>, member: &'k [u8]) -> Option<&'k [u8]> {
        match self {
            Pattern::Member => Some(member),
            Pattern::Nothing => None,
            Pattern::Key {
                before,
                after,
                field,
            } => {
                let key = [before, member, after].concat();
                let Some(field) = field else {
                    return Some(keyspace.string(&key).ok()??.value());
                };
                keyspace.count_bytes(field.len());
                Some(
                    keyspace
                        .collection(&key, Kind::Hash)
                        .ok()?
                        .find(field)?
                        .value(),
                )
            }
        }
    }
}

/// What a member is sorted by. Members with the same number are in the order of their names.
#[derive(PartialEq, PartialOrd)]
enum Weight<'a> {
    Number(f64, &'a [u8]),
    Text(Option<&'a [u8]>),
}

struct Sorting<'a> {
    by: Pattern<'a>,
    get: Vec<Pattern<'a>>,
    as_text: bool,
    from: End,
    offset: usize,
    count: usize,
    /// The index of STORE's key among the arguments.
    destination: Option<usize>,
}

impl<'a> Sorting<'a> {
    fn read(args: &'a [Bytes]) -> Result<Sorting<'a>, Error> {
        let mut options = Options(args.get(1..).unwrap_or_default());
        let mut read = Sorting {
            by: Pattern::Member,
            get: Vec::new(),
            as_text: false,
            from: End::Left,
            offset: 0,
            count: usize::MAX,
            destination: None,
        };

        let or_all = |given: i64| usize::try_from(given).unwrap_or(usize::MAX);
        while let Some(name) = options.name() {
            match &name[..] {
                b"ASC" => read.from = End::Left,
                b"DESC" => read.from = End::Right,
                b"ALPHA" => read.as_text = true,
                b"BY" => read.by = Pattern::read(options.value()?),
                b"GET" => read.get.push(match &options.value()?[..] {
                    b"#" => Pattern::Member,
                    word => Pattern::read(word),
                }),
                b"LIMIT" => {
                    read.offset = or_all(integer(options.value()?)?.max(0));
                    read.count = or_all(integer(options.value()?)?);
                }
                b"STORE" => {
                    read.destination = Some(args.len() - options.0.len());
                    options.value()?;
                }
                _ => return Err(Error::syntax()),
            }
        }

        if read.get.is_empty() {
            read.get.push(Pattern::Member);
        }
        Ok(read)
    }

    fn weight<'k>(&self, member: &'k [u8], text: Option<&'k [u8]>) -> Result<Weight<'k>, Error> {
        Ok(match (self.by, text) {
            // BY without `*` keeps the collection's order. Only a set gets here, which has none, so
            // it is sorted by name, as Redis does before it stores one.
            (Pattern::Nothing, _) => Weight::Text(Some(member)),
            _ if self.as_text => Weight::Text(text),
            (_, None | Some([])) => Weight::Number(0.0, member),
            (_, Some(text)) => match float(text.trim_ascii_start()) {
                Ok(number) => Weight::Number(number, member),
                Err(_) => {
                    return Err(Error::new(
                        "One or more scores can't be converted into double",
                    ));
                }
            },
        })
    }

    /// Sorts the members, and returns those within LIMIT.
    fn members<'k>(
        &self,
        keyspace: &'k Keyspace<'_>,
        collection: &'k Collection,
    ) -> Result<Vec<&'k [u8]>, Error> {
        let start = self.offset.min(collection.len());
        let end = start.saturating_add(self.count).min(collection.len());
        if matches!(self.by, Pattern::Nothing) && collection.kind() != Kind::Set {
            keyspace.charge(VISIT_WORK * (end - start) as u64)?;
            let ranks = match self.from {
                End::Left => start..end,
                End::Right => collection.len() - end..collection.len() - start,
            };
            return Ok(self
                .from
                .first(collection.items(ranks))
                .map(ItemRef::name)
                .collect());
        }

        // Redis leaves a set in its own order, whatever DESC says, unless the result could be
        // stored.
        let may_be_stored = self.destination.is_some() || keyspace.is_in_script;
        if matches!(self.by, Pattern::Nothing)
            && collection.encoding().is_compact()
            && !may_be_stored
        {
            keyspace.charge(VISIT_WORK * (end - start) as u64)?;
            return Ok(collection.items(start..end).map(ItemRef::name).collect());
        }

        let rounds = collection.len().max(1).ilog2() + 1;
        keyspace.charge(COMPARE_WORK * u64::from(rounds) * collection.len() as u64)?;
        let mut weighted = Vec::with_capacity(collection.len());
        for member in collection.iter().map(ItemRef::name) {
            let text = self.by.find(keyspace, member);
            let bytes = member.len().max(text.map_or(0, <[u8]>::len));
            keyspace.count_bytes(bytes.saturating_mul(rounds as usize));
            keyspace.charge(FIND_WORK)?;
            weighted.push((self.weight(member, text)?, member));
        }

        // The sort is stable, so its result does not depend on the release of Rust. No weight is
        // NaN.
        weighted.sort_by(|(one, _), (other, _)| {
            let order = one.partial_cmp(other).unwrap_or(Ordering::Equal);
            if self.from == End::Left {
                order
            } else {
                order.reverse()
            }
        });
        Ok(weighted[start..end]
            .iter()
            .map(|(_, member)| *member)
            .collect())
    }

    /// Returns the result: one value for each member and each GET pattern.
    fn values<'k>(
        &self,
        keyspace: &'k Keyspace<'_>,
        key: &[u8],
    ) -> Result<impl Iterator<Item = Option<&'k [u8]>>, Error> {
        let members = match keyspace.get(key).map(|cached| cached.collection()) {
            None => Vec::new(),
            Some(Some(collection))
                if matches!(collection.kind(), Kind::List | Kind::Set | Kind::SortedSet) =>
            {
                self.members(keyspace, collection)?
            }
            Some(_) => return Err(Refusal::WrongType.into()),
        };
        let values = move |member: &'k [u8]| {
            self.get
                .iter()
                .map(move |pattern| pattern.find(keyspace, member))
        };
        Ok(members.into_iter().flat_map(values))
    }

    fn reply(&self, keyspace: &Keyspace<'_>, key: &[u8]) -> Outcome {
        let mut values = self
            .values(keyspace, key)?
            .map(|value| value.map_or(Value::Nil, bulk));
        Ok(Value::Array(listed(keyspace, &mut values)?))
    }
}

/// Returns the index of STORE's key among the arguments.
pub(crate) fn destination(args: &[Bytes]) -> Option<usize> {
    Sorting::read(args).ok()?.destination
}

pub(crate) fn sort_ro(keyspace: &Keyspace<'_>, args: &[Bytes]) -> Outcome {
    match Sorting::read(args)? {
        sorting if sorting.destination.is_none() => sorting.reply(keyspace, &args[0]),
        _ => Err(Error::syntax()),
    }
}

pub(crate) fn sort(keyspace: &mut Keyspace<'_>, args: &[Bytes]) -> Outcome {
    let sorting = Sorting::read(args)?;
    let Some(destination) = sorting.destination else {
        return sorting
            .reply(keyspace, &args[0])
            .inspect(|reply| keyspace.count_bytes(reply.size()));
    };

    let mut list = Collection::new(Kind::List);
    let mut bytes = 0;
    for value in sorting
        .values(keyspace, &args[0])?
        .map(Option::unwrap_or_default)
    {
        // GET can repeat a large value, so the list is limited like a reply.
        bytes += Value::Nil.size() + value.len();
        check_reply_size(keyspace, bytes)?;
        keyspace.count_bytes(value.len());
        keyspace.charge(FIND_WORK)?;
        list.insert(list.len(), value);
    }

    let len = list.len();
    keyspace.store_and_notify(&args[destination], list, "sortstore")?;
    Ok(len.into())
}

#[cfg(test)]
mod tests {
    use crate::testing::{Tester, check};
    use flotilla_cache::Config;

    #[test]
    fn members_are_sorted_and_replaced_by_other_keys() {
        check(
            r#"
            RPUSH l 10 9 2 => 3
            SORT l => ["2" "9" "10"]
            SORT_RO l ALPHA DESC LIMIT 1 -1 => ["2" "10"]
            SORT l BY nosort DESC LIMIT 0 2 => ["2" "9"]
            MSET w9 -1 w2 0.5 => OK
            HSET job:9 name mail => 1
            SORT l BY w* GET # GET job:*->name => ["9" "mail" "10" nil "2" nil]
            SORT l BY job:*->name => ERR One or more scores can't be converted into double
            SORT l GET w* STORE l => 3
            LRANGE l 0 -1 => ["0.5" "-1" ""]
            SORT_RO l STORE l => ERR syntax error
            SORT absent STORE l => 0
            EXISTS l => 0
            COMMAND GETKEYS SORT l GET store STORE d ALPHA => ["l" "d"]
        "#,
        );
    }

    #[test]
    fn a_repeated_value_does_not_make_a_result_of_any_size() {
        Tester::new(Config {
            found_bytes: 65_536,

            ..Config::default()
        })
        .check(
            "
            RPUSH l 1 1 1 => 3
            SETRANGE v1 29999 x => 30000
            SORT l GET v* => ERR the result has…
            SORT l GET v* STORE d => ERR the result has…
        ",
        );
    }
}
