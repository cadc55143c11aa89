//! The public protobuf package and the error codes keep everything that was released.

#[path = "../../../../chaos-tests/compatibility/pin.rs"]
mod pin;

use std::collections::BTreeSet;

use banyan_wire::FILE_DESCRIPTOR_SET;
use banyan_wire::errors::Code;
use prost::Message;
use prost_types::{DescriptorProto, EnumDescriptorProto, FileDescriptorSet};

#[test]
fn the_public_descriptor_only_grows() {
    let files = FileDescriptorSet::decode(FILE_DESCRIPTOR_SET).unwrap().file;
    let mut lines = BTreeSet::new();
    let stream = |streaming| if streaming { "stream " } else { "" };
    for file in files.iter().filter(|file| file.package() == "banyan.v1") {
        list_types("", &file.message_type, &file.enum_type, &mut lines);
        for service in &file.service {
            for method in &service.method {
                lines.insert(format!(
                    "rpc {}.{}({}{}) returns ({}{})",
                    service.name(),
                    method.name(),
                    stream(method.client_streaming()),
                    method.input_type(),
                    stream(method.server_streaming()),
                    method.output_type(),
                ));
            }
        }
    }
    pin::assert_only_grows("protobuf.txt", &lines);
}

#[test]
fn error_codes_only_grow() {
    let lines = Code::ALL.iter().map(|code| {
        let row = code.row();
        format!(
            "{} {} grpc={:?} http={}",
            row.label, row.name, row.grpc, row.http
        )
    });
    pin::assert_only_grows("errors.txt", &lines.collect());
}

fn list_types(
    scope: &str,
    messages: &[DescriptorProto],
    enums: &[EnumDescriptorProto],
    lines: &mut BTreeSet<String>,
) {
    for enumeration in enums {
        let name = enumeration.name();
        for value in &enumeration.value {
            lines.insert(format!(
                "enum {scope}{name}.{} = {}",
                value.name(),
                value.number()
            ));
        }
    }
    for message in messages {
        let scope = format!("{scope}{}.", message.name());
        for field in &message.field {
            // A proto3 `optional` field appears as a oneof of its own.
            let label = match field.oneof_index {
                Some(index) => format!("oneof {}", message.oneof_decl[index as usize].name()),
                None => field.label().as_str_name().to_owned(),
            };
            let kind = field
                .type_name
                .as_deref()
                .unwrap_or(field.r#type().as_str_name());
            let (name, number) = (field.name(), field.number());
            lines.insert(format!("field {scope}{name} = {number} {kind} {label}"));
        }
        list_types(&scope, &message.nested_type, &message.enum_type, lines);
    }
}
