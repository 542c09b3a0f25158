namespace Orleans.Doozer.Streaming;

/// <summary>Finds the grains that a stream addresses implicitly, also those that a delivery could not reach now.</summary>
internal sealed class ImplicitAddresses(ImplicitSubscriber[] classes, StreamFiles files)
{
    public IEnumerable<GrainId> Of(StreamId stream)
    {
        var space = stream.GetNamespace();
        if (string.IsNullOrWhiteSpace(space))
        {
            return [];
        }

        return classes.Where(each => each.Matches(space, files) != false).Select(each => Find(each, stream)).OfType<GrainId>();
    }

    private static GrainId? Find(ImplicitSubscriber subscriber, StreamId stream)
    {
        try
        {
            // The mapper of a class that is not running is unknown. Orleans' default one keeps the stream's key.
            return new(subscriber.Class, subscriber.KeyOf?.Invoke(stream) ?? new(stream.Key.ToArray()));
        }
        catch (Exception exception) when (exception is ArgumentException or FormatException or OverflowException)
        {
            // The stream's key fits no grain of the class, which the batch's failure record reports.
            return null;
        }
    }
}
