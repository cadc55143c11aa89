//! `banyan_qcvn` as released. Generated and frozen: do not edit.

use super::*;

calls! {
    qcvn::Layout::citizen(qcvn::Layout, &str, &wire::v1::PersonData) -> String;
    qcvn::soap::Fault::to_xml(&qcvn::soap::Fault) -> String; qcvn::soap::Request::parse(&[u8]) ->
    Result<qcvn::soap::Request, qcvn::soap::Fault>;
    qcvn::soap::Request::respond(&qcvn::soap::Request, Option<&wire::v1::QueryPersonResponse>) ->
    String; qcvn::soap::wsdl(&str) -> String; qcvn::xml::Element::attribute(&qcvn::xml::Element,
    &str) -> Option<&str>; qcvn::xml::Element::is(&qcvn::xml::Element, &str, &str) -> bool;
    qcvn::xml::Element::text(&qcvn::xml::Element) -> &str;
    qcvn::xml::Element::values(&qcvn::xml::Element) -> Vec<(String, &str)>; qcvn::xml::group(&str,
    &[String]) -> String; qcvn::xml::leaf(&str, &str) -> String; qcvn::xml::parse(&[u8]) ->
    std::io::Result<qcvn::xml::Element>;
}

closed_enums! {
    qcvn::Layout { Annex, Platform }
}

implements! {
    [Clone + Copy + Debug + Eq + PartialEq + Send + Sync] qcvn::Layout; [Debug + Send + Sync]
    qcvn::soap::Fault; [Default + Send + Sync] qcvn::xml::Element; [Send + Sync]
    qcvn::soap::Request;
}

items! {
    qcvn::NAMESPACE: &str; qcvn::xml::BYTES_MAX: usize;
}

paths! {
    qcvn { Layout, NAMESPACE } qcvn::soap { Fault, Request, wsdl } qcvn::xml { BYTES_MAX, Element,
    Reader, group, leaf, parse }
}

readable_structs! {
    qcvn::soap::Fault { detail: Box<wire::v1::ErrorDetail> } qcvn::soap::Request { query:
    wire::v1::QueryPersonRequest } qcvn::xml::Element { namespace: String, name: String, line: u64,
    children: Vec<qcvn::xml::Element> }
}
