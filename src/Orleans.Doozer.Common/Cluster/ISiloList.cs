namespace Orleans.Doozer;

/// <summary>Provides the planned cluster size, if the clustering provider was configured with a list of silos.</summary>
internal interface ISiloList
{
    /// <summary>Gets the number of listed silos, including this one.</summary>
    int Count { get; }

    /// <summary>Gets the name under which the operator knows the list.</summary>
    string Setting => "the list";

    /// <summary>Gets whether the silo is meant to have no peers.</summary>
    bool IsStandalone => false;
}
