//! The JSON form of each request message, derived from the protobuf descriptors. Both the parser
//! and the OpenAPI document follow it.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use prost::Message as _;
use prost_types::field_descriptor_proto::{Label, Type};
use prost_types::{FieldDescriptorProto, FileDescriptorProto, FileDescriptorSet};

/// Fields that only gRPC clients can use: leader hints, and the data for card production.
const GRPC_ONLY: [&str; 2] = ["hint_leader", "printed"];

#[derive(Clone)]
pub(crate) enum Kind {
    Bool,
    /// An integer from zero to this maximum.
    Number(u64),
    Text,
    /// `VN` is sent as the empty default, as responses show the default as `VN`.
    Country,
    /// Text that responses include and requests may repeat.
    Ignored,
    Base64,
    Uuid,
    Date,
    Word(Vec<(String, i32)>),
    Object(String),
}

#[derive(Clone)]
pub(crate) struct Field {
    pub(crate) name: String,
    pub(crate) number: u32,
    /// The protobuf field that holds this one, where JSON has no such level.
    pub(crate) inside: Option<u32>,
    pub(crate) kind: Kind,
    pub(crate) is_list: bool,
    pub(crate) oneof: Option<i32>,
    pub(crate) description: String,
}

static FILES: LazyLock<Vec<FileDescriptorProto>> = LazyLock::new(|| {
    let set = FileDescriptorSet::decode(banyan_wire::FILE_DESCRIPTOR_SET);
    let mut files = set.expect("the build script wrote valid descriptors").file;
    files.retain(|file| file.package() == "banyan.v1");
    files
});

/// The fields of every public message, by its name.
pub(crate) static MESSAGES: LazyLock<BTreeMap<String, Vec<Field>>> = LazyLock::new(|| {
    let mut messages = BTreeMap::new();
    for file in FILES.iter() {
        for (outer, message) in (0..).zip(&file.message_type) {
            let fields = (0..)
                .zip(&message.field)
                .filter(|(_, it)| !GRPC_ONLY.contains(&it.name()));
            let fields = fields.map(|(inner, field)| Field {
                name: field.name().to_owned(),
                number: field.number().unsigned_abs(),
                inside: None,
                kind: kind(message.name(), field),
                is_list: field.label() == Label::Repeated,
                oneof: field.oneof_index,
                // In a source path, 4 selects a file's messages and 2 a message's fields.
                description: comment(file, &[4, outer, 2, inner]),
            });
            messages.insert(message.name().to_owned(), fields.collect());
        }
    }
    match_responses(&mut messages);
    unnest_stays(&mut messages);
    messages
});

/// Lets a client send a record's `data` back as it was read.
fn match_responses(messages: &mut BTreeMap<String, Vec<Field>>) {
    let contact = messages["Contact"].clone();
    if let Some(data) = messages.get_mut("PersonData")
        && let Some(at) = data.iter().position(|field| field.name == "contact")
    {
        let inside = Some(data.remove(at).number);
        data.extend(contact.into_iter().map(|field| Field { inside, ..field }));
    }
    if let Some(name) = messages.get_mut("PersonName") {
        name.push(Field {
            name: "full".into(),
            kind: Kind::Ignored,
            description: "Ignored.".into(),
            ..name[0].clone()
        });
    }
}

/// Gives earlier stays a shape without `earlier`, so that no message contains itself.
fn unnest_stays(messages: &mut BTreeMap<String, Vec<Field>>) {
    const EARLIER: &str = "EarlierStay";
    let mut term = messages["TemporaryStay"].clone();
    term.retain(|field| field.name != "earlier");
    messages.insert(EARLIER.to_owned(), term);
    let fields = messages.get_mut("TemporaryStay").into_iter().flatten();
    for field in fields.filter(|field| field.name == "earlier") {
        field.kind = Kind::Object(EARLIER.to_owned());
    }
}

fn kind(message: &str, field: &FieldDescriptorProto) -> Kind {
    let type_name = field.type_name().trim_start_matches(".banyan.v1.");
    match field.r#type() {
        Type::Bool => Kind::Bool,
        Type::Uint32 => Kind::Number(u32::MAX.into()),
        Type::String if (message, field.name()) == ("Place", "country") => Kind::Country,
        Type::String => Kind::Text,
        Type::Bytes if field.name() == "idempotency_key" => Kind::Uuid,
        Type::Bytes => Kind::Base64,
        Type::Message if type_name == "Date" => Kind::Date,
        Type::Message => Kind::Object(type_name.to_owned()),
        Type::Enum => Kind::Word(words(type_name)),
        _ => Kind::Number(i64::MAX.unsigned_abs()),
    }
}

/// The words of an enumeration, with their numbers.
pub(crate) fn words(type_name: &str) -> Vec<(String, i32)> {
    let enums = FILES.iter().flat_map(|file| &file.enum_type);
    let mut values = enums
        .filter(|it| it.name() == type_name)
        .flat_map(|it| &it.value);
    let prefix = values
        .next()
        .map_or("", |zero| zero.name().trim_end_matches("UNSPECIFIED"));
    let words = values.map(|value| {
        let word = banyan_wire::json::word(value.name(), prefix);
        (
            if type_name == "BloodGroup" {
                word.to_uppercase()
            } else {
                word
            },
            value.number(),
        )
    });
    words.collect()
}

/// The comment of a message.
pub(crate) fn about_message(name: &str) -> String {
    let find = |file: &FileDescriptorProto| {
        let at = file.message_type.iter().position(|it| it.name() == name)?;
        Some(comment(file, &[4, at as i32]))
    };
    FILES.iter().find_map(find).unwrap_or_default()
}

/// The comment of an RPC. In a source path, 6 selects a file's services and 2 their methods.
pub(crate) fn about_method(name: &str) -> String {
    let find = |file: &FileDescriptorProto| {
        (0..).zip(&file.service).find_map(|(outer, service)| {
            let inner = service.method.iter().position(|it| it.name() == name)?;
            Some(comment(file, &[6, outer, 2, inner as i32]))
        })
    };
    FILES.iter().find_map(find).unwrap_or_default()
}

fn comment(file: &FileDescriptorProto, path: &[i32]) -> String {
    let locations = file.source_code_info.iter().flat_map(|info| &info.location);
    let comments = locations
        .filter(|it| it.path == path)
        .flat_map(|it| [it.leading_comments(), it.trailing_comments()]);
    comments
        .flat_map(str::split_whitespace)
        .collect::<Vec<_>>()
        .join(" ")
}
