//! One ONNX model and its preprocessing.

use std::fmt::Display;
use std::path::Path;

use banyan_card::image::Rgb;
use rten::{Model, NodeId, Value};

use super::geometry::{Point, sample};
use super::manifest::{Channels, ModelFile};
use super::{FaceError, ModelError};

pub(super) struct Network {
    model: Model,
    settings: ModelFile,
    input: NodeId,
    outputs: Vec<NodeId>,
    pub(super) hash: blake3::Hash,
}

impl Network {
    /// `outputs` names the outputs to compute. Without names, the model must have just one.
    pub(super) fn load(
        directory: &Path,
        settings: &ModelFile,
        outputs: &[&str],
    ) -> Result<Self, ModelError> {
        let path = &directory.join(&settings.file);
        let bytes = std::fs::read(path).map_err(ModelError::at(path))?;
        let hash = blake3::hash(&bytes);
        let model = Model::load(bytes).map_err(ModelError::at(path))?;
        let &[input] = model.input_ids() else {
            return Err(ModelError::at(path)("the model must have one input"));
        };
        let outputs = match (outputs, model.output_ids()) {
            ([], &[only]) => vec![only],
            ([], _) => return Err(ModelError::at(path)("the model must have one output")),
            _ => Result::from_iter(outputs.iter().map(|name| model.node_id(name)))
                .map_err(ModelError::at(path))?,
        };
        Ok(Self {
            model,
            settings: settings.clone(),
            input,
            outputs,
            hash,
        })
    }

    /// Returns the flattened outputs. `source` maps a pixel of the input to its place in the image.
    pub(super) fn run(
        &self,
        image: &Rgb,
        source: impl Fn(Point) -> Point,
    ) -> Result<Vec<Vec<f32>>, FaceError> {
        let ModelFile {
            size,
            channels,
            mean,
            scale,
            ..
        } = self.settings;
        let mut planes = vec![0.0f32; 3 * size * size];
        for index in 0..size * size {
            let mut colour = sample(
                image,
                source([(index % size) as f32, (index / size) as f32]),
            );
            if channels == Channels::Bgr {
                colour.reverse();
            }
            for (plane, value) in colour.into_iter().enumerate() {
                planes[plane * size * size + index] = (value - mean) * scale;
            }
        }
        let input = Value::from_shape([1, 3, size, size], planes).map_err(failed)?;
        let outputs = self
            .model
            .run(vec![(self.input, input.into())], &self.outputs, None)
            .map_err(failed)?;
        let floats = |output| match output {
            Value::FloatTensor(tensor) => Ok(tensor.into_data()),
            _ => Err(failed("an output is not a float tensor")),
        };
        outputs.into_iter().map(floats).collect()
    }
}

pub(super) fn failed(cause: impl Display) -> FaceError {
    FaceError::Model(cause.to_string())
}
