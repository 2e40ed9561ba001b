//! Fuzz targets for what the native server reads from its connections.

use bytes::{Bytes, BytesMut};
use flotilla::peer::{Frame, FrameError, Hello, Traffic, decode, encode};
use flotilla::resp::{Parser, ProtocolError, Version};
use flotilla_core::cache::{
    self, Answer, Apply, Cache, Config, Founding, Operation, RedisCommand, Sequence, SessionId,
    StampedCommand,
};
use flotilla_core::redis::{Value, execute};
use flotilla_core::sim::Payload;
use flotilla_core::types::{CalendarTime, ClusterId, Index, Level, NodeId};

type Command = Vec<Bytes>;

/// Checks that a stream of a Redis client has the same commands, however it is cut into pieces.
/// Each command is run or refused, and reads back if it is written.
pub fn resp(bytes: &[u8]) {
    let (commands, end) = commands(bytes, bytes.len());
    let piece = bytes.first().map_or(1, |first| usize::from(*first));
    assert_eq!(self::commands(bytes, piece), (commands.clone(), end));
    run(&commands);
    for words in commands {
        assert!(!words.is_empty());
        let array = Value::from_iter(words.iter().cloned().map(Value::Bulk));
        let written = array.encoded(Version::Resp2);
        let read = self::commands(&written, written.len());
        assert_eq!(read, (vec![words], None));
    }
}

/// Applies the commands, and checks that each gets one whole reply, and the cache stays valid.
fn run(commands: &[Command]) {
    let mut cache = Cache::new(Config::default());
    let mut founding = Founding::new(1, CalendarTime(1 << 50), &Config::default());
    founding.level = Level::NEWEST;
    cache.apply(Index(1), &founding.into());
    cache.apply(
        Index(2),
        &StampedCommand::without_stamp(cache::Command::OpenSession),
    );

    for (words, index) in commands.iter().zip(3..) {
        let sequence = Sequence(index);
        let operation = Operation::Redis(RedisCommand::new(words.clone()));
        let apply = cache::Command::Apply(Apply {
            session: SessionId(2),
            sequence,
            acknowledged: sequence,
            operation,
        });
        let applied = cache.apply_with(
            Index(index),
            &StampedCommand::without_stamp(apply),
            &mut cache::Applier::new(
                Some(&|keyspace, command| execute(keyspace, command, None)),
                &mut Vec::new(),
            ),
        );
        if let Answer::Reply(reply) = applied.answer {
            let mut rest = &reply[..];
            assert!(
                Value::decode(&mut rest).is_some() && rest.is_empty(),
                "{reply:?}"
            );
        }
    }
    cache.check_invariants();
}

/// The commands, and the error that ends them. The stream comes in pieces of this length.
fn commands(bytes: &[u8], piece: usize) -> (Vec<Command>, Option<ProtocolError>) {
    let mut parser = Parser::default();
    let mut input = BytesMut::new();
    let mut found = Vec::new();
    for piece in bytes.chunks(piece.max(1)) {
        input.extend_from_slice(piece);
        loop {
            match parser.next(&mut input) {
                Ok(Some(words)) => found.push(words),
                Ok(None) => break,
                Err(error) => return (found, Some(error)),
            }
        }
    }
    (found, None)
}

/// Checks that a stream of another server has the same frames, however it is cut, and each reads
/// back if it is written.
pub fn frame(bytes: &[u8]) {
    let (frames, end) = frames(bytes, bytes.len());
    let piece = bytes.first().map_or(1, |first| usize::from(*first));
    assert_eq!(self::frames(bytes, piece), (frames.clone(), end));
    // Also decode the bytes as a bare body, because a frame's length is rarely right by chance.
    let body = postcard::from_bytes::<Frame>(bytes);
    for frame in frames.into_iter().chain(body) {
        let mut written = Vec::new();
        encode(&frame, &mut written);
        let read = self::frames(&written, written.len());
        assert_eq!(read, (vec![frame], None));
    }
}

fn frames(bytes: &[u8], piece: usize) -> (Vec<Frame>, Option<FrameError>) {
    let mut input = BytesMut::new();
    let mut found = Vec::new();
    for piece in bytes.chunks(piece.max(1)) {
        input.extend_from_slice(piece);
        loop {
            match decode(&mut input) {
                Ok(Some(frame)) => found.push(frame),
                Ok(None) => break,
                Err(error) => return (found, Some(error)),
            }
        }
    }
    (found, None)
}

/// Returns the bytes of a connection that carries only `payload`. `None` for what servers don't
/// send each other.
#[must_use]
pub fn stream(payload: &Payload) -> Option<Vec<u8>> {
    let frame = match payload {
        Payload::Peer(envelope) => Frame::Message(envelope.clone()),
        Payload::Request(request) => Frame::Request(request.clone()),
        Payload::Response(response) => Frame::Response(response.clone()),
        Payload::Question(_) | Payload::Advice(_) => return None,
    };
    let hello = Frame::Hello(Hello {
        cluster: ClusterId(1),
        from: NodeId(1),
        to: NodeId(2),
        traffic: match payload {
            Payload::Peer(_) => Traffic::Messages,
            _ => Traffic::Requests,
        },
    });
    let mut written = Vec::new();
    encode(&hello, &mut written);
    encode(&frame, &mut written);
    Some(written)
}
